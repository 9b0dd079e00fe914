import type { Position } from '@warren/kernel'

/** Where contents are: what is paged out goes to nobody before its host has brought it back. */
export interface MessageContents {
  /** Whether any are paged out. */
  readonly hasPagedOut: boolean
  isHere(position: Position): boolean
}

export const ALL_HERE: MessageContents = { hasPagedOut: false, isHere: () => true }
