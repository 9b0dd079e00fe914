import { REPLY_NAME_PREFIX } from '@warren/broker'
import { RefusalRecorder, SeededRandom } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { STABLE_CONTENT_BYTES_MIN } from './copy-content.ts'
import { DirectReplies } from './direct-replies.ts'

const MIB = 1024 ** 2
const replyOf = (bytes: number) => ({ source: Buffer.alloc(3 + bytes), contentStart: 3, contentEnd: 3 + bytes })

/** The nodes a and b, and a requester on a. */
function start() {
  const handlers = new Map()
  const requests: { isAnswered: boolean }[] = []
  const [a, b] = ['a', 'b'].map((nodeId) => {
    const metadata = {
      current: {},
      handle: (type, handler) => handlers.set(`${nodeId} ${type}`, handler),
      request(node, type, payload, done) {
        const request = { isAnswered: false }
        requests.push(request)
        handlers.get(`${node} ${type}`)?.(nodeId, payload, (answer) => {
          request.isAnswered = true
          done(answer)
        })
      },
    }
    return new DirectReplies({
      refusals: new RefusalRecorder(),
      nodeId,
      metadata,
      secrets: new SeededRandom(1),
    })
  })
  const sizes: number[] = []
  return { a, b, requests, sizes, address: a.open((_source, from, to) => sizes.push(to - from)) }
}

test('a reply of up to 1 MiB reaches a requester on another node', () => {
  const { b, address, sizes, requests } = start()

  b.deliver([address], replyOf(MIB))

  expect(sizes).toEqual([MIB])
  expect(requests).toEqual([{ isAnswered: true }])
})

test('another node can ask whether the requester is still connected', () => {
  const { a, b, address } = start()
  const answered = vi.fn()

  b.ask(address, answered)
  a.close(address)
  b.ask(address, answered)

  expect(answered.mock.calls).toEqual([[true], [false]])
})

test.each([
  ['a closed address of this node', undefined],
  ['a malformed address', `${REPLY_NAME_PREFIX}Yg`],
])('%s causes no request to a node', (_, given) => {
  const { a, address, requests } = start()
  const answered = vi.fn()
  a.close(address)

  a.deliver([given ?? address], replyOf(1))
  a.ask(given ?? address, answered)

  expect(answered).toHaveBeenCalledWith(false)
  expect(requests).toEqual([])
})

test('a reply that a socket may send without a copy survives the reuse of its input', () => {
  const { a } = start()
  const sink = vi.fn()
  const reply = replyOf(STABLE_CONTENT_BYTES_MIN)

  a.deliver([a.open(sink)], reply)
  reply.source.fill(1)

  expect(sink.mock.calls[0][0].includes(1)).toBe(false)
})
