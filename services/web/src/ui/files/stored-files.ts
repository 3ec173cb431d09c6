// Keeps the files of drafts in the browser. The server deletes a file that is not sent within an
// hour, and a reload ends an upload, so a draft needs its own copy to upload again.
//
// The stored draft lists its files as `StoredFile`s, and IndexedDB has their content. A content is
// deleted as soon as its draft no longer lists it. IndexedDB may be forbidden or full: the draft
// then still knows the file's name, and asks the person to attach it again.

import {
  type Decoded,
  decodeDouble,
  decodeString,
  listDecoder,
  messageDecoder,
} from "@frontdesk/client/decode";

const TABLE = "files";

export const decodeStoredFiles = listDecoder(
  messageDecoder(
    {
      key: decodeString,
      name: decodeString,
      size: decodeDouble,
      attachment: messageDecoder(
        {
          id: decodeString,
          name: decodeString,
          mediaType: decodeString,
          size: decodeDouble,
        },
        "id",
      ),
      /** Absent if the server keeps the file for good, because a message has named it. */
      uploadedAtMs: decodeDouble,
    },
    "key",
    "name",
  ),
);

export type StoredFile = Decoded<typeof decodeStoredFiles>[number];

export class FileContents {
  readonly #database: string;

  /** The client's `clearBrowserStorage` deletes the database that is named like its prefix. */
  constructor(database: string) {
    this.#database = database;
  }

  saveContent(key: string, content: File): void {
    void this.#use((table) => table.put(content, key));
  }

  async loadContent(key: string): Promise<File | undefined> {
    const content = await this.#use((table) => table.get(key));
    return content instanceof File ? content : undefined;
  }

  /** Call this with the files that the stored drafts have listed before and after a change. */
  removeUnlisted(before: readonly StoredFile[], after: readonly StoredFile[]): void {
    for (const { key } of before) {
      if (!after.some((file) => file.key === key)) void this.#use((table) => table.delete(key));
    }
  }

  /** Makes up for a page that was closed before its deletion had run. */
  async removeLeftovers(listFiles: () => readonly StoredFile[]): Promise<void> {
    const keys = ((await this.#use((table) => table.getAllKeys())) ?? []) as string[];
    this.removeUnlisted(
      keys.map((key) => ({ key, name: "" })),
      listFiles(),
    );
  }

  removeAllContents(): void {
    void this.#use((table) => table.clear());
  }

  /** Gives `undefined` after a failure. A connection that stayed open would block a deletion. */
  #use(ask: (table: IDBObjectStore) => IDBRequest): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const opening = indexedDB.open(this.#database);
      opening.onerror = reject;
      opening.onupgradeneeded = () => opening.result.createObjectStore(TABLE);
      opening.onsuccess = () => {
        const request = ask(opening.result.transaction(TABLE, "readwrite").objectStore(TABLE));
        request.onerror = reject;
        request.onsuccess = () => resolve(request.result);
        opening.result.close();
      };
    }).catch(() => undefined);
  }
}
