/** Memory use of this process. Reading it opens a file on Linux; while no descriptor is free, the last reading is used. */
import { isOutOfDescriptors } from './file-descriptors.ts'

let last: NodeJS.MemoryUsage = { rss: 0, heapTotal: 0, heapUsed: 0, external: 0, arrayBuffers: 0 }

export function memoryUsage(): NodeJS.MemoryUsage {
  return read(() => process.memoryUsage())
}

/** Much cheaper than `memoryUsage`. */
export function residentBytes(): number {
  return read(() => ({ ...last, rss: process.memoryUsage.rss() })).rss
}

function read(measure: () => NodeJS.MemoryUsage): NodeJS.MemoryUsage {
  try {
    last = measure()
  } catch (error) {
    if (!isOutOfDescriptors(error)) throw error
  }
  return last
}
