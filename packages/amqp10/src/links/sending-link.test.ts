import { ByteWriter } from '@warren/codec'
import { NodeMemory } from '@warren/resources'
import { LINK_CREDIT_MAX } from '@warren/session'
import { describe, expect, test, vi } from 'vitest'
import { ABSENT } from '../frames/delivery-frames.ts'
import { BufferedSource } from './buffered-source.ts'
import { SendingLink } from './sending-link.ts'

/** A link whose session always has capacity, and runs tasks only when the test does. */
function openLink() {
  const memory = new NodeMemory({ soon() {} })
  const tasks = []
  const transfers = { hasCapacity: () => true, send: () => 0, whenSent: (action) => action() }
  const link = {
    attach: { messageBytesMax: 10 },
    host: {
      connection: { session: { account: memory.open() } },
      transfers,
      tasks: { add: (task) => tasks.push(task) },
      sendFlow: vi.fn(),
    },
    onRelease() {},
    accept: (_terminus, endpoint) => Object.assign(link, { endpoint }),
  }
  const flow = (linkCredit, isDrain = false) => link.endpoint.flow({ linkCredit, deliveryCount: 0, isDrain })
  const runTasks = () => {
    for (const task of tasks.splice(0)) task()
  }
  return { link, memory, flow, runTasks }
}

function messageWith(bytes) {
  const writer = new ByteWriter()
  writer.reserve(bytes)
  return writer
}

describe('a sending link', () => {
  function start() {
    const { link, flow } = openLink()
    const source = { setCredit: vi.fn() }
    link.accept(undefined, new SendingLink(link, source))
    return { link, sender: link.endpoint, source, flow }
  }

  test("sends a message of the client's maximum size, which operators see", () => {
    const { sender, flow } = start()
    flow(1)

    expect(sender.send(messageWith(10), false)).not.toBe(ABSENT)
    expect(sender.facts().max_message_size).toBe(10)
  })

  test('sends neither a message nor the end of a drain after it has ended', () => {
    const { link, sender, source, flow } = start()
    flow(1, true)
    const [, drained] = source.setCredit.mock.calls[0]
    link.endpoint = undefined

    expect(sender.send(messageWith(1), false)).toBe(ABSENT)
    drained()
    expect(link.host.sendFlow).not.toHaveBeenCalled()
  })

  test.each([
    [LINK_CREDIT_MAX + 1, false, true],
    [LINK_CREDIT_MAX + 1, true, false],
    [5, false, false],
  ])("with credit %i and drain=%s, the renewal of the queue's capped credit is %s", (credit, isDrain, isRenewed) => {
    const { sender, source, flow } = start()
    flow(credit, isDrain)
    source.setCredit = vi.fn()

    sender.tick()

    expect(source.setCredit.mock.calls).toEqual(isRenewed ? [[credit, undefined]] : [])
  })
})

describe('a buffered source', () => {
  test('holds at most 1,024 messages, and releases each one that it sends', () => {
    const { link, memory, flow } = openLink()
    const source = new BufferedSource(link, undefined)
    const message = messageWith(10)

    expect(Array.from({ length: 1_025 }, () => source.push(message)).indexOf(false)).toBe(1_024)

    flow(1_024)
    expect(memory.shares.backlog.bytes).toBe(0)
  })

  test.each([
    [0, false],
    [100_000_000, true],
  ])('with a share of %i bytes, accepts a message beyond its allowance: %s', (limit, isAccepted) => {
    const { link, memory } = openLink()
    const source = new BufferedSource(link, undefined)
    memory.setLimit('backlog', limit)

    expect(source.push(messageWith(262_144))).toBe(true)
    expect(source.push(messageWith(1))).toBe(true)
    expect(source.push(messageWith(1))).toBe(isAccepted)
  })

  test('has one fetch at a time, for as many messages as it has credit', () => {
    const { link, flow, runTasks } = openLink()
    const fetch = vi.fn()
    const source = new BufferedSource(link, undefined, { fetch })
    source.tick()
    runTasks()

    flow(5)
    source.tick()
    runTasks()

    expect(fetch.mock.calls.map(([max]) => max)).toEqual([5])
  })

  test('neither fetches nor accepts a message after its link has ended', () => {
    const { link, flow, runTasks } = openLink()
    const fetch = vi.fn()
    const source = new BufferedSource(link, undefined, { fetch })
    flow(5)

    link.endpoint = undefined
    runTasks()

    expect(fetch).not.toHaveBeenCalled()
    expect(source.push(messageWith(1))).toBe(false)
  })

  test('answers a drain once', () => {
    const { link, flow } = openLink()
    const source = new BufferedSource(link, undefined)

    flow(5, true)
    source.tick()

    expect(link.host.sendFlow).toHaveBeenCalledTimes(1)
  })
})
