/** The two sources of a queue's uid in the metadata (decision 0048). */
import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'

test('V8 represents a uid of the founding lineage as an integer, also after decoding', () => {
  const program = `
    import { wireInteger } from '../encoding/wire.ts'
    import { queueUid } from './lineage.ts'
    const declared = queueUid({ lineage: 0, lineages: [], appliedIndex: 6 }, 7)
    const long = { high: 0, low: 7, toNumber() { return this.high * 2 ** 32 + this.low } }
    const decoded = wireInteger(long)
    console.log(JSON.stringify([declared, %IsSmi(declared), decoded, %IsSmi(decoded)]))`
  const flags = ['--allow-natives-syntax', '--input-type=module', '--eval', program]
  const output = execFileSync(process.execPath, flags, { cwd: import.meta.dirname, encoding: 'utf8' })
  expect(JSON.parse(output)).toEqual([7, true, 7, true])
})
