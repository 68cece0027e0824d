// Runs a simulation with many seeds. SEED=42 runs only that one.

/** @param {(random: (below: number) => number, seed: number) => void} simulate */
export function forEachSeed(count, simulate) {
  for (const seed of process.env.SEED ? [Number(process.env.SEED)] : Array(count).keys()) {
    let state = seed + 1;
    const random = (below) => {
      state = (state * 48_271 + 12_345) % 2_147_483_647;
      return Math.floor(state / 8) % below;
    };
    try {
      simulate(random, seed);
    } catch (cause) {
      throw new Error(`SEED=${seed}: ${cause instanceof Error && cause.stack}`);
    }
  }
}
