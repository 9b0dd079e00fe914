/** Each file in `testdata/mirror` is a script with its output. `REWRITE=1` regenerates the output: review the diff. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { playTranscript } from '../../../test-support/mirror-transcript/play-transcript.ts'

const FOLDER = new URL('../../../testdata/mirror/', import.meta.url)

for (const name of readdirSync(FOLDER)) {
  test(`the replicas behave as in ${name}`, async () => {
    const file = new URL(name, FOLDER)
    const script = readFileSync(file, 'utf8')
    const played = await playTranscript(script)
    if (process.env['REWRITE'] === '1') writeFileSync(file, played)
    else expect(played).toBe(script)
  })
}
