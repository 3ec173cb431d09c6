// Asks Frontdesk a question over plain HTTP, prints the first answer, says thanks and ends the chat.
//
//	go run chat.go http://127.0.0.1:8080 pk_… "When are you open?"
//
// It needs only the standard library. It does not renew its token, which lasts a day by default,
// and does not solve a proof of work. proto/frontdesk/v1/chat.proto describes all frames.
package main

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	mathrand "math/rand"
	"net/http"
	"os"
	"strings"
	"time"
)

type object = map[string]any

type rejection struct {
	Code, Message, RetryAfter string
	Retryable                 bool
}

func (r *rejection) Error() string { return r.Code + ": " + r.Message }

// The fields of a ServerFrame that this program reads. It ignores all others.
type serverFrame struct {
	ID                int
	Error             *rejection
	ConnectionClosing *struct{ Code int }
	Event             *struct {
		PreviousSeq int
		Event       struct {
			Seq     int
			By      struct{ Kind, Name string }
			Message *struct{ Text string }
			Resolved  *struct{}
		}
	}
}

type visitor struct{ url, token string }

const maxAttempts = 8

var client = &http.Client{Timeout: 40 * time.Second}

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: chat URL SITE_KEY QUESTION")
	}
	me := visitor{url: strings.TrimRight(os.Args[1], "/")}
	me.signIn(os.Args[2])

	// The client chooses the ids. The server then stores a repeated request only once.
	chat := newUUIDv7()
	question := object{"clientMsgId": "question", "text": os.Args[3]}
	me.request("start", object{"conversationId": chat, "firstMessage": question})
	fmt.Println(me.waitForAnswer(chat))
	me.request("send", object{"conversationId": chat, "clientMsgId": "thanks", "text": "Thank you!"})
	me.request("resolve", object{"conversationId": chat})
}

func (v *visitor) signIn(siteKey string) {
	retry(func() error {
		body, err := v.post("/v1/auth:issueVisitorToken", object{"siteKey": siteKey})
		if err != nil {
			return err
		}
		var answer struct{ Token string }
		err = json.Unmarshal(body, &answer)
		v.token = answer.Token
		return err
	})
}

// request sends one request, and returns when the server has carried it out.
func (v *visitor) request(kind string, fields object) {
	retry(func() error {
		_, err := v.exchange("/v1/frames", nil, object{"id": 2, kind: fields})
		return err
	})
}

// waitForAnswer polls. Each poll names the last event received, so nothing is lost in between.
func (v *visitor) waitForAnswer(chat string) string {
	for lastSeq := 0; ; {
		var frames []serverFrame
		retry(func() (err error) {
			cursors := []object{{"conversationId": chat, "seq": lastSeq}}
			frames, err = v.exchange("/v1/frames?wait=25", cursors)
			return err
		})
		for _, frame := range frames {
			// After a gap, the next poll brings the missing events.
			if frame.Event == nil || frame.Event.PreviousSeq != lastSeq {
				continue
			}
			event := frame.Event.Event
			lastSeq = event.Seq
			if event.Resolved != nil {
				log.Fatal("the chat has ended without an answer")
			}
			if event.Message != nil && event.By.Kind != "PARTICIPANT_KIND_VISITOR" {
				return event.By.Name + ": " + event.Message.Text
			}
		}
		time.Sleep(250 * time.Millisecond)
	}
}

// exchange posts a Hello and the requests. The answer has one batch of frames a line.
func (v *visitor) exchange(path string, cursors []object, requests ...object) ([]serverFrame, error) {
	hello := object{"token": v.token}
	if cursors != nil {
		hello["resumeCursors"] = cursors
	}
	requests = append([]object{{"id": 1, "hello": hello}}, requests...)
	body, err := v.post(path, object{"frames": requests})
	if err != nil {
		return nil, err
	}
	var frames []serverFrame
	for lines := json.NewDecoder(bytes.NewReader(body)); lines.More(); {
		var batch struct{ Frames []serverFrame }
		if err := lines.Decode(&batch); err != nil {
			return nil, err
		}
		frames = append(frames, batch.Frames...)
	}
	replies := 0
	for _, frame := range frames {
		switch {
		case frame.Error != nil:
			return nil, frame.Error
		case frame.ConnectionClosing != nil:
			code := frame.ConnectionClosing.Code
			return nil, &rejection{Code: "closed", Message: fmt.Sprint(code), RetryAfter: "5s", Retryable: code < 4200}
		case frame.ID != 0:
			replies++
		}
	}
	if replies < len(requests) {
		return nil, errors.New("the answer is incomplete")
	}
	return frames, nil
}

func (v *visitor) post(path string, request object) ([]byte, error) {
	encoded, err := json.Marshal(request)
	if err != nil {
		return nil, err
	}
	response, err := client.Post(v.url+path, "application/json", bytes.NewReader(encoded))
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode == http.StatusOK {
		return body, err
	}
	var rejected rejection
	if json.Unmarshal(body, &rejected) == nil && rejected.Code != "" {
		return nil, &rejected
	}
	return nil, errors.New(response.Status)
}

// retry repeats an attempt after growing, random pauses. A final rejection ends the program.
func retry(attempt func() error) {
	for attempts := 1; ; attempts++ {
		err := attempt()
		if err == nil {
			return
		}
		rejected := &rejection{Retryable: true}
		errors.As(err, &rejected)
		if !rejected.Retryable || attempts == maxAttempts {
			log.Fatal(err)
		}
		atLeast, _ := time.ParseDuration(rejected.RetryAfter)
		time.Sleep(atLeast + time.Duration(mathrand.Intn(100<<attempts))*time.Millisecond)
	}
}

func newUUIDv7() string {
	random := make([]byte, 10)
	if _, err := rand.Read(random); err != nil {
		log.Fatal(err)
	}
	random[0], random[2] = random[0]&0x0f|0x70, random[2]&0x3f|0x80
	now := time.Now().UnixMilli()
	return fmt.Sprintf("%08x-%04x-%x-%x-%x", now>>16, now&0xffff, random[:2], random[2:4], random[4:])
}
