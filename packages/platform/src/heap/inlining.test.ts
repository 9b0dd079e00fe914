import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'

test('V8 knows the flags that are set', () => {
  const known = execFileSync(process.execPath, ['--v8-options'], { encoding: 'utf8' })
  for (const flag of ['--max-inlined-bytecode-size-cumulative', '--max-inlined-bytecode-size']) {
    expect(known).toContain(`${flag} (`)
  }
})
