import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'

const MODULE = new URL('./young-generation.ts', import.meta.url).href

/**
 * Runs a program in its own process, because the size and the flags apply to the whole heap, and parses its output.
 * Incremental marking is off: V8 lets the young generation exceed its capacity until the marking ends.
 */
function run(program, ...flags) {
  const args = [...flags, '--no-incremental-marking', '--max-semi-space-size=32', '--input-type=module']
  return JSON.parse(execFileSync(process.execPath, [...args, '--eval', program], { encoding: 'utf8' }))
}

/** Returns the MiB of a semi-space before and after `limitYoungGeneration()`, and after more objects have survived. */
function sizesAfterKeeping(objects) {
  const program = `
    import { getHeapSpaceStatistics } from 'node:v8'
    import { limitYoungGeneration } from ${JSON.stringify(MODULE)}
    const kept = []
    const sizes = []
    function allocateAndMeasure(length) {
      kept.push(Array.from({ length }, (_, i) => ({ name: 'queue-' + i })))
      const space = getHeapSpaceStatistics().find((each) => each.space_name === 'new_space')
      sizes.push(Math.round((space.space_used_size + space.space_available_size) / 2 ** 20))
    }
    allocateAndMeasure(${objects})
    limitYoungGeneration()
    allocateAndMeasure(0)
    allocateAndMeasure(1_000_000)
    console.log(JSON.stringify(sizes))`
  return run(program)
}

test('a small young generation does not grow, however many objects survive', () => {
  const [before, ...later] = sizesAfterKeeping(0)
  expect(before).toBeLessThan(8)
  expect(Math.max(...later)).toBeLessThanOrEqual(before)
})

test('a young generation that has grown is reduced to 8 MiB, and does not grow again', () => {
  const [before, ...later] = sizesAfterKeeping(1_000_000)
  expect(before).toBeGreaterThan(8)
  expect(later).toEqual([8, 8])
})

test('a young generation that V8 has shrunk returns to its size only when the process is busy', () => {
  const program = `
    import { performance } from 'node:perf_hooks'
    import { getHeapSpaceStatistics } from 'node:v8'
    import { limitYoungGeneration } from ${JSON.stringify(MODULE)}
    const kept = []
    const allocate = () => kept.push(Array.from({ length: 500_000 }, (_, i) => ({ name: 'queue-' + i })))
    let tick
    globalThis.setInterval = (callback) => ({ unref: () => (tick = callback) })
    performance.now = () => 0
    function sizeAfterSample(utilization) {
      performance.eventLoopUtilization = () => ({ utilization })
      for (let i = 0; i < 4; i += 1) tick()
      allocate()
      const space = getHeapSpaceStatistics().find((each) => each.space_name === 'new_space')
      return Math.round((space.space_used_size + space.space_available_size) / 2 ** 20)
    }
    allocate()
    limitYoungGeneration()
    gc({ type: 'major', flavor: 'last-resort' })
    console.log(JSON.stringify([0.9, 0.01, 0.9, 0.9, 0.9].map(sizeAfterSample)))`
  expect(run(program, '--expose-gc')).toEqual([1, 1, 1, 8, 8])
})
