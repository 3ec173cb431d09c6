// Asks Frontdesk a question over plain HTTP, prints the first answer, says thanks and ends the chat.
//
//   java Chat.java http://127.0.0.1:8080 pk_... "When are you open?"
//
// It needs only Java 17. It does not renew its token, which lasts a day by default, and does not
// solve a proof of work. proto/frontdesk/v1/chat.proto describes all frames.

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;

public class Chat {
  static final int MAX_ATTEMPTS = 8;

  final HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  final String url;
  final String token;

  public static void main(String[] args) throws Exception {
    if (args.length != 3) {
      throw new IllegalArgumentException("usage: java Chat.java URL SITE_KEY QUESTION");
    }
    var visitor = new Chat(args[0], args[1]);

    // The client chooses the ids. The server then stores a repeated request only once.
    String chat = newUuidV7();
    visitor.request("""
        "start": {"conversationId": "%s", "firstMessage": {"clientMsgId": "question", "text": %s}}
        """.formatted(chat, Json.quote(args[2])));
    System.out.println(visitor.waitForAnswer(chat));
    visitor.request("""
        "send": {"conversationId": "%s", "clientMsgId": "thanks", "text": "Thank you!"}
        """.formatted(chat));
    visitor.request("\"resolve\": {\"conversationId\": \"%s\"}".formatted(chat));
  }

  Chat(String url, String siteKey) throws Exception {
    this.url = url.replaceAll("/+$", "");
    String request = "{\"siteKey\": %s}".formatted(Json.quote(siteKey));
    token = retry(() -> Json.parse(post("/v1/auth:issueVisitorToken", request))).get("token").text();
  }

  /** Sends one request, and returns when the server has carried it out. */
  void request(String request) throws Exception {
    retry(() -> exchange("/v1/frames", "", request));
  }

  /** Polls. Each poll names the last event received, so nothing is lost in between. */
  String waitForAnswer(String chat) throws Exception {
    for (int lastSeq = 0; ; Thread.sleep(250)) {
      String cursor = "{\"conversationId\": \"%s\", \"seq\": %s}".formatted(chat, lastSeq);
      for (Json frame : retry(() -> exchange("/v1/frames?wait=25", cursor, null))) {
        // After a gap, the next poll brings the missing events.
        if (!frame.has("event") || frame.get("event").get("previousSeq").number() != lastSeq) {
          continue;
        }
        Json event = frame.get("event").get("event");
        lastSeq = event.get("seq").number();
        if (event.has("resolved")) {
          throw new IllegalStateException("the chat has ended without an answer");
        }
        Json sender = event.get("by");
        if (event.has("message") && !sender.get("kind").text().equals("PARTICIPANT_KIND_VISITOR")) {
          return sender.get("name").text() + ": " + event.get("message").get("text").text();
        }
      }
    }
  }

  /** Posts a Hello and at most one request. The answer has one batch of frames a line. */
  List<Json> exchange(String path, String cursor, String request) throws Exception {
    String batch = """
        {"frames": [{"id": 1, "hello": {"token": "%s", "resumeCursors": [%s]}}%s]}
        """.formatted(token, cursor, request == null ? "" : ", {\"id\": 2, " + request + "}");
    var frames = new ArrayList<Json>();
    for (String line : post(path, batch).lines().toList()) {
      frames.addAll(Json.parse(line).get("frames").items());
    }
    for (Json frame : frames) {
      if (frame.has("error")) {
        throw Rejection.from(frame.get("error"));
      }
      if (frame.has("connectionClosing")) {
        int code = frame.get("connectionClosing").get("code").number();
        throw new Rejection("closed: " + code, code < 4200, 5000);
      }
    }
    int lastId = request == null ? 1 : 2;
    if (frames.stream().noneMatch(frame -> frame.get("id").number() == lastId)) {
      throw new IOException("the answer is incomplete");
    }
    return frames;
  }

  String post(String path, String body) throws Exception {
    var request = HttpRequest.newBuilder(URI.create(url + path))
        .timeout(Duration.ofSeconds(40))
        .header("Content-Type", "application/json")
        .POST(HttpRequest.BodyPublishers.ofString(body));
    var response = client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() == 200) {
      return response.body();
    }
    throw response.body().contains("\"ERROR_CODE_")
        ? Rejection.from(Json.parse(response.body()))
        : new IOException("HTTP status " + response.statusCode());
  }

  /** Repeats an attempt after growing, random pauses. */
  static <T> T retry(Callable<T> attempt) throws Exception {
    for (int attempts = 1; ; attempts++) {
      try {
        return attempt.call();
      } catch (IOException error) {
        if (attempts == MAX_ATTEMPTS || error instanceof Rejection rejection && !rejection.retryable) {
          throw error;
        }
        long atLeastMs = error instanceof Rejection rejection ? rejection.retryAfterMs : 0;
        Thread.sleep(atLeastMs + ThreadLocalRandom.current().nextInt(100 << attempts));
      }
    }
  }

  static String newUuidV7() {
    var random = UUID.randomUUID();
    long high = System.currentTimeMillis() << 16 | 0x7000 | random.getMostSignificantBits() & 0xfff;
    return new UUID(high, random.getLeastSignificantBits()).toString();
  }

  static class Rejection extends IOException {
    final boolean retryable;
    final long retryAfterMs;

    Rejection(String message, boolean retryable, long retryAfterMs) {
      super(message);
      this.retryable = retryable;
      this.retryAfterMs = retryAfterMs;
    }

    static Rejection from(Json error) {
      double seconds = Double.parseDouble("0" + error.get("retryAfter").text().replace("s", ""));
      return new Rejection(
          error.get("code").text() + ": " + error.get("message").text(),
          error.get("retryable").text().equals("true"),
          (long) (seconds * 1000));
    }
  }

  /** Java has no JSON parser. This one reads the server's output; use a library in your program. */
  record Json(String text, Map<String, Json> fields, List<Json> items) {
    /** The server leaves out fields that are empty, 0 or false. */
    static final Json MISSING = new Json("", Map.of(), List.of());

    static Json parse(String source) {
      return new JsonReader(source).readValue();
    }

    static String quote(String text) {
      var quoted = new StringBuilder("\"");
      for (char c : text.toCharArray()) {
        quoted.append(c < ' ' || c == '"' || c == '\\' ? "\\u%04x".formatted((int) c) : c);
      }
      return quoted + "\"";
    }

    boolean has(String name) {
      return fields.containsKey(name);
    }

    Json get(String name) {
      return fields.getOrDefault(name, MISSING);
    }

    int number() {
      return text.isEmpty() ? 0 : Integer.parseInt(text);
    }
  }

  static class JsonReader {
    final String source;
    int position;

    JsonReader(String source) {
      this.source = source;
    }

    Json readValue() {
      var fields = new HashMap<String, Json>();
      var items = new ArrayList<Json>();
      var text = new StringBuilder();
      if (skip('{')) {
        while (!skip('}')) {
          fields.put(readValue().text(), readValue());
        }
      } else if (skip('[')) {
        while (!skip(']')) {
          items.add(readValue());
        }
      } else if (skip('"')) {
        for (char c; (c = source.charAt(position++)) != '"'; ) {
          text.append(c == '\\' ? readEscape() : c);
        }
      } else {
        do {
          text.append(source.charAt(position++));
        } while (",]} ".indexOf(source.charAt(position)) < 0);
      }
      return new Json(text.toString(), fields, items);
    }

    char readEscape() {
      char letter = source.charAt(position++);
      if (letter != 'u') {
        return "\"\\/\b\f\n\r\t".charAt("\"\\/bfnrt".indexOf(letter));
      }
      position += 4;
      return (char) Integer.parseInt(source, position - 4, position, 16);
    }

    /** Steps over separators, and over the expected character if it is next. */
    boolean skip(char expected) {
      while (" \t\r\n,:".indexOf(source.charAt(position)) >= 0) {
        position++;
      }
      boolean isNext = source.charAt(position) == expected;
      position += isNext ? 1 : 0;
      return isNext;
    }
  }
}
