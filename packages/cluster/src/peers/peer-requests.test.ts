import { ManualTime } from '@warren/fakes'
import { fail, ok } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { PeerRequests } from './peer-requests.ts'

const BYTES = Uint8Array.of(1)

/** One request is pending, with a timeout of 100 ms. */
function requested(to = 'b') {
  const time = new ManualTime({ startMs: 0 })
  const requests = new PeerRequests({
    self: 'a',
    lanes: { send() {} },
    clock: time,
    timers: time,
    isConnected: () => true,
  })
  const outcomes = []
  const request = () =>
    requests.request(to, 'echo', BYTES, (response) => outcomes.push(response.ok ? 'ok' : response.error.kind), 100)
  const id = request()
  return {
    time,
    requests,
    outcomes,
    request,
    id,
    respond: (from) => requests.receive(from, { kind: 'response', id, result: ok(BYTES) }),
  }
}

test.each([
  ['a tick before the deadline', ['ok'], (requests) => requests.tick(99)],
  ['the deadline', ['timeout'], (requests) => requests.tick(100)],
  ['the loss of another peer', ['ok'], (requests) => requests.disconnected('c')],
  ['the loss of its peer', ['unavailable'], (requests) => requests.disconnected('b')],
  ['a stop', ['unavailable'], (requests) => requests.stop()],
  ['its cancellation', [], (requests, id) => requests.forget(id)],
])('a request that is answered after %s has the outcomes %j', (_, expected, event) => {
  const { requests, id, respond, outcomes } = requested()
  event(requests, id)
  respond('b')

  expect(outcomes).toEqual(expected)
})

test('a response from another node is ignored', () => {
  const { respond, outcomes } = requested()
  respond('c')

  expect(outcomes).toEqual([])
})

test('after a stop, pending and new requests to the node itself fail', () => {
  const { requests, request, time, outcomes } = requested('a')
  requests.stop()
  request()
  time.step()

  expect(outcomes).toEqual(['unavailable', 'unavailable'])
})

test('at most 10,000 requests wait', () => {
  const { request, time, outcomes } = requested()
  for (let i = 0; i < 10_000; i += 1) request()
  time.step()

  expect(outcomes).toEqual(['unavailable'])
})

test('only the first response of a handler is passed on', () => {
  const { requests } = requested()
  const answer = vi.fn()
  requests.handle('echo', (_from, payload, respond) => {
    respond(ok(payload))
    respond(fail('again'))
  })
  requests.dispatch('b', 'echo', BYTES, answer)

  expect(answer.mock.calls).toEqual([[ok(BYTES)]])
})
