import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'

const MODULE = new URL('./young-generation.ts', import.meta.url).href

// Each case has its own process, because the size and the flag apply to the whole heap.
test.each([
  ['a small', 0, (mib) => mib < 8],
  ['a large', 1_000_000, (mib) => mib > 8],
])(
  '%s young generation is set to 8 MiB, and does not grow however much stays alive',
  (_name, objects, isExpectedAtFirst) => {
    const program = `
    import { getHeapSpaceStatistics } from 'node:v8'
    import { fixYoungGenerationSize } from ${JSON.stringify(MODULE)}
    const kept = []
    const sizes = []
    function allocateAndMeasure(length) {
      kept.push(Array.from({ length }, (_, i) => ({ name: 'queue-' + i })))
      const space = getHeapSpaceStatistics().find((each) => each.space_name === 'new_space')
      sizes.push(Math.round((space.space_used_size + space.space_available_size) / 2 ** 20))
    }
    allocateAndMeasure(${objects})
    fixYoungGenerationSize()
    allocateAndMeasure(0)
    allocateAndMeasure(1_000_000)
    console.log(JSON.stringify(sizes))`
    const output = execFileSync(process.execPath, ['--input-type=module', '--eval', program], { encoding: 'utf8' })
    const [atFirst, ...later] = JSON.parse(output)
    expect(atFirst).toSatisfy(isExpectedAtFirst)
    expect(later).toEqual([8, 8])
  },
)
