// Solves the proof of work of auth.proto. It has its own SHA-256, because `crypto.subtle` is missing
// on plain HTTP and needs a promise for each hash, which is much slower.

import { HttpError } from "../errors.js";
import { sleep } from "../times.js";

const MAX_DIFFICULTY_BITS = 24;
/** The seed, a colon, ten digits and the padding must fit into one block of 64 bytes. */
const MAX_SEED_LENGTH = 44;
/** The page gets a turn after this many hashes. */
const HASHES_PER_TURN = 50_000;

/** Finds the lowest nonce for which the hash of `seed:nonce` begins with so many zero bits. */
export async function solveChallenge(seed: string, difficultyBits: number): Promise<number> {
  if (difficultyBits > MAX_DIFFICULTY_BITS || seed.length > MAX_SEED_LENGTH) throw new HttpError(0);
  const hashFirstWord = createHasher();
  for (let nonce = 0; ; nonce += 1) {
    if (Math.clz32(hashFirstWord(`${seed}:${nonce}`)) >= difficultyBits) return nonce;
    if ((nonce + 1) % HASHES_PER_TURN === 0) await sleep(0);
  }
}

const rotate = (word: number, bits: number) => (word >>> bits) | (word << (32 - bits));

/** Returns a function that gives the first 32 bits of SHA-256 for at most 55 ASCII characters. */
function createHasher(): (text: string) => number {
  const primes: number[] = [];
  for (let number = 2; primes.length < 64; number += 1)
    if (primes.every((prime) => number % prime)) primes.push(number);
  const rootFractions = (root: (prime: number) => number) =>
    Int32Array.from(primes, (prime) => (root(prime) % 1) * 2 ** 32);
  const initial = rootFractions(Math.sqrt);
  const constants = rootFractions(Math.cbrt);
  const words = new Int32Array(64);
  const word = (index: number) => words[index] as number;
  const start = (index: number) => initial[index] as number;
  return (text) => {
    words.fill(0, 0, 15);
    for (let index = 0; index <= text.length; index += 1) {
      const byte = index < text.length ? text.charCodeAt(index) : 0x80;
      words[index >> 2] = word(index >> 2) | (byte << (24 - 8 * (index & 3)));
    }
    words[15] = text.length * 8;
    let [a, b, c, d] = [start(0), start(1), start(2), start(3)];
    let [e, f, g, h] = [start(4), start(5), start(6), start(7)];
    for (let round = 0; round < 64; round += 1) {
      if (round >= 16) {
        const early = word(round - 15);
        const late = word(round - 2);
        const earlyMix = rotate(early, 7) ^ rotate(early, 18) ^ (early >>> 3);
        const lateMix = rotate(late, 17) ^ rotate(late, 19) ^ (late >>> 10);
        words[round] = word(round - 16) + earlyMix + word(round - 7) + lateMix;
      }
      const choice = (rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25)) + ((e & f) ^ (~e & g));
      const sum = h + choice + (constants[round] as number) + word(round);
      const majority = (rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22)) + ((a & b) ^ (c & (a ^ b)));
      h = g;
      g = f;
      f = e;
      e = (d + sum) | 0;
      d = c;
      c = b;
      b = a;
      a = (sum + majority) | 0;
    }
    return a + start(0);
  };
}
