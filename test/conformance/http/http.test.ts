// The HTTP API of one Warren node, compared with what RabbitMQ 3.10 answered (recorded by `npm run compare-http`).
import { beforeAll, describe, expect, test } from 'vitest'
import { covers, DEVIATIONS, unmeant } from './deviations.ts'
import { type Difference, differences } from './differences.ts'
import { playRequests } from './play.ts'
import { readAnswers } from './recorded.ts'
import { warrenTarget } from './warren-target.ts'

/** Some hundred requests, one after the other, on a machine that may be busy. */
const PLAY_MS = 240_000
const recorded = readAnswers('3.10')
let found: readonly Difference[] = []

beforeAll(async () => {
  const { target, close } = await warrenTarget()
  try {
    found = differences(recorded, await playRequests(target))
  } finally {
    await close()
  }
}, PLAY_MS)

describe('answers are those of RabbitMQ', () => {
  test.each([...new Set(recorded.map(({ request }) => request))])('%s', (request) => {
    expect(unmeant(found.filter((one) => one.request === request))).toEqual([])
  })
})

test('every deviation that is meant is one', () => {
  const idle = DEVIATIONS.filter((deviation) => !found.some((one) => covers(deviation, one)))
  expect(idle.map(({ why }) => why)).toEqual([])
})
