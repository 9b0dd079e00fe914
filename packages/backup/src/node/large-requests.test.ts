import { ManualTime } from '@warren/fakes'
import { fail, ok } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { LargeRequests } from './large-requests.ts'

const PART_BYTES = 384 * 1024
const bytesOf = (length: number, pattern = 'abcdefg') => Buffer.alloc(length, pattern)

/** A node that asks itself. Each request takes `latencyMs` to arrive. */
function setUp(answer: (question: Buffer) => Promise<Buffer>, latencyMs = 0) {
  const timers = new ManualTime()
  const sizes: number[] = []
  const handlers = new Map()
  const metadata = {
    handle: (name, handler) => handlers.set(name, handler),
    request(_node, name, payload, done) {
      timers.advance(latencyMs)
      handlers.get(name)('a', payload, (result) => {
        sizes.push(payload.length, result.value?.length ?? 0)
        done(result.ok ? result : fail({ kind: 'refused', text: result.error }))
      })
    },
  }
  return { requests: new LargeRequests({ nodeId: 'a', incarnation: 1, metadata, timers }, answer), timers, sizes }
}

test.each([
  [1, 0],
  [5, 5],
  [PART_BYTES, PART_BYTES],
  [PART_BYTES + 1, 1],
  [1, PART_BYTES + 1],
  [800_000, 800_000],
])('a question of %i bytes and an answer of %i travel in small parts', async (questionBytes, answerBytes) => {
  const answer = vi.fn(async () => bytesOf(answerBytes, 'reply'))
  const { requests, timers, sizes } = setUp(answer)

  const { value } = await requests.ask('a', bytesOf(questionBytes))

  expect(answer.mock.calls.map(([question]) => question.equals(bytesOf(questionBytes)))).toEqual([true])
  expect(value.equals(bytesOf(answerBytes, 'reply'))).toBe(true)
  expect(Math.max(...sizes)).toBeLessThan(PART_BYTES + 1_024)
  expect(timers.pendingTimers).toBe(0)
})

test('the parts of concurrent requests are kept apart', async () => {
  const { requests } = setUp(async (question) => Buffer.of(question[0], question.at(-1)))

  const answers = await Promise.all(['x', 'y'].map((letter) => requests.ask('a', bytesOf(PART_BYTES + 1, letter))))

  expect(answers).toEqual([ok(Buffer.from('xx')), ok(Buffer.from('yy'))])
})

test.each([
  ['question', PART_BYTES + 1, 1],
  ['answer', 1, PART_BYTES + 1],
])('the rest of a large %s expires after ten seconds', async (_, questionBytes, answerBytes) => {
  const { requests } = setUp(async () => bytesOf(answerBytes), 10_000)

  expect((await requests.ask('a', bytesOf(questionBytes))).error).toBe('the transfer has expired')
})

test('each part renews the time limit of its transfer', async () => {
  const { requests } = setUp(async (question) => question, 9_000)

  expect((await requests.ask('a', bytesOf(PART_BYTES + 1))).ok).toBe(true)
})

test('an exception in the answering node becomes the error of the request', async () => {
  const { requests } = setUp(() => Promise.reject(new Error('stopping')))

  expect(await requests.ask('a', bytesOf(1))).toEqual(fail('stopping'))
})
