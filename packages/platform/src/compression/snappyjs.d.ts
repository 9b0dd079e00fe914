declare module 'snappyjs' {
  /** Throws on invalid input, and if the block announces more than `maxLength` bytes. */
  export function uncompress(block: Buffer, maxLength: number): Buffer
}
