// Runs a limited number of uploads or downloads at once, because a gateway refuses too many.

export class TransferQueue {
  #freePlaces: number;
  readonly #waiting: (() => void)[] = [];

  constructor(places: number) {
    this.#freePlaces = places;
  }

  async runInTurn<T>(transfer: () => Promise<T>): Promise<T> {
    if (this.#freePlaces > 0) this.#freePlaces -= 1;
    else await new Promise<void>((start) => this.#waiting.push(start));
    try {
      return await transfer();
    } finally {
      const startNext = this.#waiting.shift();
      if (startNext) startNext();
      else this.#freePlaces += 1;
    }
  }
}
