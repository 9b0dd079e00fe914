/**
 * zlib's CRC-32, more than twice as fast for large inputs. Node.js builds zlib without carry-less multiplication,
 * and its table lookups would be the largest cost of reading a stream (decision 0031).
 *
 * A checksum is the remainder of a polynomial division, so adding a multiple of the divisor to the input does not change
 * it. The divisor has the sparse multiple y^300 + y^155 + y^117 + y^89 + 1, where y = x^128 is a shift by 16 bytes. Any
 * 16 bytes can therefore be removed by XORing them into the input at four later positions. WebAssembly's vector
 * instructions remove all but the last 4,800 bytes in this way, and zlib computes the checksum of those.
 */
import { crc32 } from 'node:zlib'

const VECTOR_BYTES = 16
/** The distances to the four later positions. */
const DISTANCES = [155, 117, 89, 0].map((exponent) => (300 - exponent) * VECTOR_BYTES)
const REACH_BYTES = 300 * VECTOR_BYTES
/** Below this size, little is gained. */
const INPUT_BYTES_MIN = 32_768
/** The input is copied in blocks that stay in the CPU's cache. */
const BLOCK_BYTES = 49_152
/** The 64 KiB page holds three regions: the previous block's last folded bytes, the current block, and zlib's input. */
const BLOCK_AT = REACH_BYTES
const REST_AT = BLOCK_AT + BLOCK_BYTES
/** With this seed, zlib starts from a remainder of 0. */
const NO_REMAINDER = 0xffff_ffff

interface Kernel {
  readonly memory: Buffer
  /** XORs four vectors into each from `target` to `end`. For the first, they lie `DISTANCES` before `source + REACH_BYTES`. */
  fold(source: number, target: number, end: number): void
}

/** Created on first use. It holds no state between calls. Null if the runtime cannot run it. */
let kernel: Kernel | null | undefined

export function fastCrc32(bytes: Uint8Array, seed = 0): number {
  if (bytes.length < INPUT_BYTES_MIN) return crc32(bytes, seed)
  if (kernel === undefined) kernel = loadKernel()
  if (kernel === null) return crc32(bytes, seed)
  const { memory, fold } = kernel
  const restStart = bytes.length - REACH_BYTES - (bytes.length % VECTOR_BYTES)
  memory.fill(0, 0, BLOCK_AT)
  for (let start = 0; start < restStart; start += BLOCK_BYTES) {
    const length = Math.min(BLOCK_BYTES, restStart - start)
    memory.set(bytes.subarray(start, start + length), BLOCK_AT)
    // Starting from a remainder equals XORing it into the first four bytes.
    if (start === 0) memory.writeInt32LE(memory.readInt32LE(BLOCK_AT) ^ ~seed, BLOCK_AT)
    fold(0, BLOCK_AT, BLOCK_AT + length)
    memory.copyWithin(0, length, length + REACH_BYTES)
  }
  // The rest receives the removed bytes, but is not removed itself.
  memory.fill(0, BLOCK_AT, BLOCK_AT + REACH_BYTES)
  memory.set(bytes.subarray(restStart), REST_AT)
  fold(0, REST_AT, REST_AT + REACH_BYTES)
  return crc32(memory.subarray(REST_AT, REST_AT + bytes.length - restStart), NO_REMAINDER)
}

/** The part of the WebAssembly API that is used here. Node's type declarations lack it. */
declare const WebAssembly: {
  Module: new (bytes: Uint8Array) => object
  Instance: new (module: object) => { exports: { memory: { buffer: ArrayBuffer }; fold: Kernel['fold'] } }
}

function loadKernel(): Kernel | null {
  try {
    const { memory, fold } = new WebAssembly.Instance(new WebAssembly.Module(assembleModule())).exports
    return { memory: Buffer.from(memory.buffer), fold }
  } catch {
    return null // The runtime has no WebAssembly or vector instructions, or too little address space.
  }
}

/** The binary format is that of the WebAssembly 2.0 specification, chapter 5. */
function assembleModule(): Uint8Array {
  const [source, target, end] = [0, 1, 2]
  const [i32, functionType, noResult] = [0x7f, 0x60, 0x40]
  const [loop, blockEnd, branchIf, get, set, constant, isBelow, add] = [0x03, 0x0b, 0x0d, 0x20, 0x21, 0x41, 0x49, 0x6a]
  // Each offset is below 2^14, and takes two bytes of LEB128.
  const load = (local: number, offset: number) => [get, local, 0xfd, 0x00, 0, 0x80 | (offset & 0x7f), offset >> 7]
  const store = [0xfd, 0x0b, 0, 0]
  const xor = [0xfd, 0x51]
  const advance = (local: number) => [get, local, constant, VECTOR_BYTES, add, set, local]
  const code = [
    [loop, noResult],
    [get, target, ...load(target, 0)],
    DISTANCES.flatMap((distance) => [...load(source, REACH_BYTES - distance), ...xor]),
    [...store, ...advance(source), ...advance(target)],
    [get, target, get, end, isBelow, branchIf, 0],
    [blockEnd, blockEnd],
  ].flat()
  // Each length is below 128, and takes one byte.
  const sized = (bytes: readonly number[]) => [bytes.length, ...bytes]
  const name = (text: string) => sized([...Buffer.from(text)])
  const sections = [
    [1, ...sized([1, functionType, ...sized([i32, i32, i32]), 0])], // One type: three parameters and no result.
    [3, ...sized([1, 0])], // One function of that type.
    [5, ...sized([1, 1, 1, 1])], // One memory of exactly one page.
    [7, ...sized([2, ...name('fold'), 0, 0, ...name('memory'), 2, 0])], // The exports.
    [10, ...sized([1, ...sized([0, ...code])])], // The function's body, without further locals.
  ]
  return Uint8Array.from([...Buffer.from('\0asm'), 1, 0, 0, 0, ...sections.flat()])
}
