// About 550 operator command lines on three nodes, one of which is down for a while. The results are compared with the
// answers of RabbitMQ 3.10 and 4.2 (recorded by `npm run soak -- compare-commands`).
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { beforeAll, describe, expect, test } from 'vitest'
import { COMMAND_DEVIATIONS, isMeantBy, unmeantDifferences } from '../conformance/commands/deviations.ts'
import { type CommandDifference, commandDifferences } from '../conformance/commands/differences.ts'
import { walk, walkedLines } from '../conformance/commands/play.ts'
import { RELEASES, readWalk } from '../conformance/commands/recorded.ts'
import { warrenTarget } from '../conformance/commands/warren-target.ts'

const WALK_MS = 600_000
let found: readonly CommandDifference[] = []

beforeAll(async () => {
  const { target, close } = await warrenTarget()
  try {
    const ours = await walk(target)
    found = RELEASES.flatMap((release) => commandDifferences(readWalk(release), ours))
  } finally {
    await close()
  }
}, WALK_MS)

describe.each(RELEASES)('commands answer like those of RabbitMQ %s', (release) => {
  test.each([...new Set(walkedLines())])('%s', (line) => {
    expect(unmeantDifferences(found.filter((one) => one.release === release && one.line === line))).toEqual([])
  })
})

test('every deviation that is meant is one', () => {
  const idle = COMMAND_DEVIATIONS.filter((deviation) => !found.some((one) => isMeantBy(deviation, one)))
  expect(idle.map(({ why, line }) => `${why} ${line}`)).toEqual([])
})

test('the compatibility page lists every deviation', () => {
  const page = readFileSync(resolve(import.meta.dirname, '../../packages/docs/compatibility.md'), 'utf8')
  expect(COMMAND_DEVIATIONS.map(({ why }) => why).filter((why) => !page.includes(why))).toEqual([])
})
