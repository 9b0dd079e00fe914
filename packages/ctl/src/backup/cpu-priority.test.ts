import { execFileSync } from 'node:child_process'
import { getPriority } from 'node:os'
import { expect, test } from 'vitest'

/** The distinct priorities of the threads of a process that runs `prelude` and then lowers its priority. */
function prioritiesAfter(prelude: string): readonly number[] {
  const program = `import { readdirSync } from 'node:fs'
    import { getPriority, setPriority } from 'node:os'
    import { lowerCpuPriority } from '${new URL('cpu-priority.ts', import.meta.url)}'
    const threads = () => readdirSync('/proc/self/task').map(Number)
    ${prelude}
    lowerCpuPriority()
    console.log(JSON.stringify([...new Set(threads().map((id) => getPriority(id)))]))`
  return JSON.parse(execFileSync(process.execPath, ['--input-type=module', '-e', program], { encoding: 'utf8' }))
}

test.runIf(process.platform === 'linux' && getPriority() <= 10)(
  'every thread gets a lower priority, and none a higher one',
  () => {
    expect(prioritiesAfter('')).toEqual([10])
    expect(prioritiesAfter('for (const id of threads()) setPriority(id, 15)')).toEqual([15])
  },
)
