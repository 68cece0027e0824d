// Compiles only if index.d.ts and the source have the same exports and members, with the same types.
import type * as declared from '../index.js';
import type * as source from '../src/index.js';

/** A class without its private members. */
type Shape<T> = T extends new (...given: infer Given) => infer Instance
  ? { construct: (...given: Given) => void; members: { [Name in keyof Instance]: Instance[Name] } }
  : T;
type Shapes<Module> = { [Name in keyof Module]: Shape<Module[Name]> };

export const sourceFitsDeclarations = (given: Shapes<typeof source>): Shapes<typeof declared> => given;
export const declarationsFitSource = (given: Shapes<typeof declared>): Shapes<typeof source> => given;
