// Soft tones that announce a message, made by the browser without a sound file.

/** Plays the frequencies, in hertz, one after another. Silent while the browser forbids sound. */
export function playTones(audio: AudioContext | undefined, frequencies: number[]): void {
  if (audio?.state !== "running") return;
  frequencies.forEach((frequency, index) => {
    const startTime = audio.currentTime + index * 0.16;
    const oscillator = audio.createOscillator();
    const gainNode = audio.createGain();
    oscillator.frequency.value = frequency;
    gainNode.gain.setValueAtTime(0.0001, startTime);
    gainNode.gain.exponentialRampToValueAtTime(0.14, startTime + 0.02);
    gainNode.gain.exponentialRampToValueAtTime(0.0001, startTime + 0.32);
    oscillator.connect(gainNode).connect(audio.destination);
    oscillator.start(startTime);
    oscillator.stop(startTime + 0.34);
  });
}
