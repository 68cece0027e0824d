// TypeScript reads index.d.ts in the place of this file. test/declarations.ts compares that with the source.
export * from './src/index.js';
