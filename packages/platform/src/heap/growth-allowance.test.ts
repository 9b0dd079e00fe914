import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { growthPercent } from './growth-allowance.ts'

const MIB = 1024 * 1024

test('a small heap may grow by 64 MiB', () => {
  expect(growthPercent(20 * MIB)).toBe(320)
  expect(growthPercent(64 * MIB)).toBe(100)
})

test('one that has hardly begun may grow to five times its size', () => {
  expect(growthPercent(4 * MIB)).toBe(400)
})

test('a large heap may grow by 30 %', () => {
  expect(growthPercent(256 * MIB)).toBe(30)
  expect(growthPercent(1024 * MIB)).toBe(30)
})

/** V8's trace while a process with a heap of this size allocates 75 MiB of buffers: over 64 MiB, but below 30 % of a large heap. */
function traceOfBuffers(heapMib, laterWatermarkMib = 4096) {
  const program = `
    import { setFlagsFromString } from 'node:v8'
    import { GrowthAllowance } from ${JSON.stringify(new URL('./growth-allowance.ts', import.meta.url))}
    import { onSharedTick } from ${JSON.stringify(new URL('../shared-tick.ts', import.meta.url))}
    globalThis.heap = Array.from({ length: ${heapMib} }, () => new Array(${MIB / 8}).fill(0.5))
    gc()
    let watermarkMib = 4096
    new GrowthAllowance(() => watermarkMib * ${MIB})
    gc()
    watermarkMib = ${laterWatermarkMib}
    const keepAlive = setInterval(() => {}, 60_000)
    await new Promise((resolve) => onSharedTick(1000, resolve)) // This job runs after the next sample.
    clearInterval(keepAlive)
    setFlagsFromString('--trace-incremental-marking')
    globalThis.buffers = Array.from({ length: 75 }, () => Buffer.allocUnsafeSlow(${MIB}))`
  const options = { encoding: 'utf8', maxBuffer: 64 * MIB }
  return execFileSync(process.execPath, ['--expose-gc', '--input-type=module', '-e', program], options)
}

test.runIf(process.versions.v8.startsWith('14.'))("V8's limit for buffers spares a large heap with headroom", () => {
  expect(traceOfBuffers(20)).toContain('Start marking')
  expect(traceOfBuffers(280)).not.toContain('Start marking')
  expect(traceOfBuffers(280, 400), 'near the watermark').toContain('Start marking')
})
