// The statuses and exit codes with which automation detects drift: those for a missing object, and for a repeated call.
// RabbitMQ's are recorded by `npm run soak -- compare-drift`.
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { ROWS } from '@warren/testkit/http'
import { beforeAll, expect, test } from 'vitest'
import { warrenTarget } from '../commands/warren-target.ts'
import { AS_IN_3_10, covers, type Difference, differencesOf, isIntended } from './deviations.ts'
import { callLines, NODES, playCalls } from './play.ts'

const PLAY_MS = 600_000
let found: readonly Difference[] = []

beforeAll(async () => {
  const { target, close } = await warrenTarget(NODES)
  found = differencesOf(await playCalls(target).finally(close))
}, PLAY_MS)

test('every status and exit code is that of RabbitMQ 4.2, or documented as that of 3.10', () => {
  expect(found.filter((difference) => !isIntended(difference))).toEqual([])
})

test('every listed deviation occurs', () => {
  expect(AS_IN_3_10.filter((deviation) => !found.some((one) => covers(deviation, one)))).toEqual([])
})

test('the manual lists every deviation', () => {
  const pages = ['docs/compatibility.md', 'docs/compatibility-details.md']
    .map((page) => readFileSync(resolve(import.meta.dirname, '../../../packages', page), 'utf8'))
    .join('\n')
  expect(AS_IN_3_10.filter(({ why }) => !pages.includes(why))).toEqual([])
})

/** Routes whose parameters name no object, and forms that only Warren has. */
const NOT_COMPARED =
  /:(?:port|protocol|within|password)\b|all-vhosts\/pattern|^\w+ \/shovels\/:vhost\/:name$|^DELETE \/stream\/super-streams/

test("the calls cover each of RabbitMQ's routes that names an object", () => {
  const requests = callLines().map((line) => line.split(' ', 2).join(' '))
  const routes = ROWS.filter(({ route, isOwn }) => !isOwn && route.includes(':') && !NOT_COMPARED.test(route))
  const uncovered = routes.filter(({ route }) => {
    const pattern = new RegExp(`^${route.replaceAll(/:\w+/g, '[^/]+')}$`)
    return !requests.some((request) => pattern.test(request))
  })
  expect(uncovered.map(({ route }) => route)).toEqual([])
})
