/** A parsed pattern. It has no groups or greediness, because neither affects whether a text matches. */
import type { CharacterSet } from './character-set.ts'

export type Assertion =
  'start' | 'end' | 'endOrLastLineFeed' | 'lineStart' | 'lineEnd' | 'wordBoundary' | 'noWordBoundary'

export type PatternNode =
  | { readonly kind: 'characters'; readonly set: CharacterSet }
  | { readonly kind: 'sequence'; readonly items: readonly PatternNode[] }
  | { readonly kind: 'choice'; readonly options: readonly PatternNode[] }
  | { readonly kind: 'repeat'; readonly item: PatternNode; readonly min: number; readonly max: number }
  | { readonly kind: 'assertion'; readonly assertion: Assertion }
  | { readonly kind: 'look'; readonly item: PatternNode; readonly isBehind: boolean; readonly isNegative: boolean }
