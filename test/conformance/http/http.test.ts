// The HTTP API of one Warren node, compared with the responses of RabbitMQ 3.10 and 4.2
// (`npm run soak -- compare-http`).
import { beforeAll, describe, expect, test } from 'vitest'
import { covers, DEVIATIONS, differencesFrom, unmeant } from './deviations.ts'
import type { Difference } from './differences.ts'
import { playRequests } from './play.ts'
import { RELEASES, type Release, readAnswers } from './recorded.ts'
import { warrenTarget } from './warren-target.ts'

/** Several hundred requests in sequence, on a machine that may be busy. */
const PLAY_MS = 240_000
const found: Record<Release, readonly Difference[]> = { '3.10': [], '4.2': [] }

beforeAll(async () => {
  const { target, close } = await warrenTarget()
  const ours = await playRequests(target).finally(close)
  for (const release of RELEASES) found[release] = differencesFrom(release, ours)
}, PLAY_MS)

describe.each(RELEASES)('responses are those of RabbitMQ %s', (release) => {
  test.each([...new Set(readAnswers(release).map(({ request }) => request))])('%s', (request) => {
    const ofRequest = found[release].filter((one) => one.request === request)
    expect(unmeant(ofRequest, release)).toEqual([])
  })
})

test('every listed deviation occurs', () => {
  const idle = DEVIATIONS.filter(
    (deviation) => !RELEASES.some((release) => found[release].some((one) => covers(deviation, one, release))),
  )
  expect(idle.map(({ why }) => why)).toEqual([])
})
