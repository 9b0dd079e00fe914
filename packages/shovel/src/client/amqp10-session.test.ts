import { Code, described, fieldsOf } from '@warren/amqp10'
import { stringValue, symbolValue } from '@warren/amqp10-codec'
import { describe, expect, test } from 'vitest'
import { type Amqp10Script, amqpError } from '../../test-support/peers/amqp10-peer.ts'
import { connectedAmqp10, track } from '../../test-support/peers/peer-network.ts'
import { CALL_MS, type LinkOptions } from './amqp10-session.ts'

const RECEIVER = { isReceiver: true, address: 'q' }
const SENDER = { isReceiver: false, address: 'q' }
const ENTRY = [symbolValue('name'), stringValue('value')] as const

async function attached(options: LinkOptions, script: Amqp10Script = {}) {
  const parts = await connectedAmqp10(script)
  const link = await parts.network.complete(parts.session.attach(options))
  /** Sends a message of this size from `at` on, and returns the offset of the rest. */
  const send = (bytes: number, at = 0): number => {
    const next = parts.session.send(link, Buffer.alloc(bytes, 'x'), 0, at, bytes)
    parts.connection.flush()
    return next
  }
  return { ...parts, link, send }
}

describe('links', () => {
  test.each([
    [RECEIVER, 'source', 'target', { name: 'test receiver 1', initialDeliveryCount: undefined }],
    [SENDER, 'target', 'source', { name: 'test sender 1', initialDeliveryCount: 0 }],
  ] as const)('the link %j has its address in a durable %s', async (options, remote, local, fields) => {
    const { peer } = await attached(options)
    const [attach] = peer.received('attach')

    expect(attach).toMatchObject({ ...fields, isReceiver: options.isReceiver, sndSettleMode: 0, properties: undefined })
    expect(fieldsOf(attach[remote], Code[remote])?.values).toEqual([stringValue('q'), { type: 'uint', value: 2 }])
    expect(attach[local]).toEqual(described(Code[local], []))
  })

  test('a receiver can ask for settled deliveries, a transient source, a filter and properties', async () => {
    const { peer, link } = await attached({
      ...RECEIVER,
      isSettled: true,
      isTransient: true,
      filter: ENTRY,
      properties: [ENTRY],
    })
    const [attach] = peer.received('attach')
    const source = fieldsOf(attach.source, Code.source)

    expect(attach).toMatchObject({ sndSettleMode: 1, properties: { value: [ENTRY] } })
    expect(source?.number(1), 'durable').toBe(0)
    expect(source?.map(7), 'filter').toEqual([ENTRY])
    expect(link.isFiltered).toBe(true)
  })

  test.each([undefined, { type: 'map', value: [] }])(
    'a source with the filter set %j is not filtered',
    async (filters) => {
      const source = described(Code.source, [...Array(7), filters])
      const { link } = await attached({ ...RECEIVER, filter: ENTRY }, { attach: { source } })
      expect(link.isFiltered).toBe(false)
    },
  )

  test.each([
    [undefined, Infinity],
    [0, Infinity],
    [900, 900],
  ])('max-message-size %s is a limit of %d', async (maxMessageSize, limit) => {
    const { link } = await attached(SENDER, { attach: { maxMessageSize } })
    expect(link.messageBytesMax).toBe(limit)
  })

  test.each([
    [RECEIVER, 'source'],
    [SENDER, 'target'],
  ])('the link %j is refused by an attach without a %s', async (options, terminus) => {
    const { network, session, peer } = await connectedAmqp10({ attach: { [terminus]: undefined } })
    const attaching = track(session.attach(options))
    await network.pass()
    peer.send('detach', { handle: 0, error: amqpError('amqp:not-found') })
    await network.pass()

    expect(attaching.state).toBe('amqp:not-found: details')
  })

  test.each([
    [false, 'timed out waiting for the broker'],
    [true, 'pending'],
  ])('an unanswered attach with isPatient %s is: %s', async (isPatient, state) => {
    const { network, session } = await connectedAmqp10({ attach: 'silent' })
    const attaching = track(session.attach({ ...SENDER, isPatient }))
    await network.pass(CALL_MS)
    expect(attaching.state).toBe(state)
  })

  test('a handle is reused only after its link is detached', async () => {
    const { network, session, link, peer } = await attached(SENDER)
    await network.complete(session.attach(SENDER))
    await network.complete(session.detach(link))
    await network.complete(session.attach(SENDER))

    expect(peer.received('detach')).toMatchObject([{ handle: 0, closed: true }])
    expect(peer.received('attach').map(({ handle }) => handle)).toEqual([0, 1, 0])
  })

  test('the broker may number the links differently', async () => {
    const { network, session, link, peer } = await attached(SENDER, { attach: { handle: 1 } })
    network.amqp10Script.attach = { handle: 0 }
    const second = await network.complete(session.attach(SENDER))

    peer.send('flow', { handle: 0, linkCredit: 5 })
    expect(second.credit).toBe(5)
    expect(link.credit).toBe(0)
  })

  test.each([
    ['attach of an unknown link', SENDER, 'attach', { name: 'test sender 1', handle: 3 }],
    ['transfer on an unknown link', SENDER, 'transfer', { handle: 0, deliveryId: 0 }],
    ['transfer without a delivery id', RECEIVER, 'transfer', { handle: 0 }],
  ] as const)('%s is a protocol error', async (reason, options, kind, fields) => {
    const { peer, owner } = await attached(options)
    peer.send(kind, fields)
    expect(owner.lost).toHaveBeenCalledWith(`protocol error from the broker: ${reason}`)
  })
})

describe('receiving', () => {
  test('a flow continues the serial numbers of the broker, which wrap', async () => {
    const { connection, session, link, peer } = await attached(RECEIVER, {
      begin: { nextOutgoingId: 40 },
      attach: { initialDeliveryCount: 0xffffffff },
    })
    session.grant(link, 3)
    peer.send('transfer', { handle: 0, deliveryId: 0 }, 'a')
    expect(link.credit).toBe(2)

    session.grant(link, 5, true)
    connection.flush()
    expect(peer.received('flow')).toMatchObject([
      { nextIncomingId: 40, deliveryCount: 0xffffffff, linkCredit: 3, drain: false },
      { nextIncomingId: 41, deliveryCount: 0, linkCredit: 5, drain: true },
    ])
  })

  test.each([
    [10, 15, 0],
    [10, 8, 5],
    [0xfffffffd, undefined, 5],
  ])(
    'at the delivery count %i, a flow with %s leaves %i of 5 credits',
    async (initialDeliveryCount, deliveryCount, credit) => {
      const { session, link, peer } = await attached(RECEIVER, { attach: { initialDeliveryCount } })
      session.grant(link, 5, true)
      peer.send('flow', { handle: 0, deliveryCount, drain: true, echo: true })
      expect(link.credit).toBe(credit)
    },
  )

  test('a message in several frames is one delivery, which any of its frames may settle', async () => {
    const { session, link, peer, deliveries } = await attached(RECEIVER)
    session.grant(link, 5)
    peer.send('transfer', { handle: 0, deliveryId: 7, more: true }, 'ab')
    peer.send('transfer', { handle: 0, more: true, settled: true }, 'cd')
    expect(session.heldBytes).toBeGreaterThanOrEqual(4)

    peer.send('transfer', { handle: 0 }, 'ef')
    expect(deliveries).toEqual([{ id: 7, isSettled: true, payload: 'abcdef' }])
    expect(session.heldBytes).toBe(0)
    expect(link.credit).toBe(4)
  })

  test('an aborted message is discarded, but uses a credit', async () => {
    const { session, link, peer, deliveries } = await attached(RECEIVER)
    session.grant(link, 5)
    peer.send('transfer', { handle: 0, deliveryId: 0, more: true }, 'ab')
    peer.send('transfer', { handle: 0, more: true, aborted: true })
    peer.send('transfer', { handle: 0, deliveryId: 1 }, 'next')

    expect(deliveries).toEqual([{ id: 1, isSettled: false, payload: 'next' }])
    expect(link.credit).toBe(3)
  })

  test('the response to a drain is not mistaken for the response to an echo', async () => {
    const { network, session, link, peer } = await attached(RECEIVER)
    const echo = track(session.echo(link))
    peer.send('flow', { handle: 0, drain: true })
    await network.pass()
    expect(peer.received('flow')).toMatchObject([{ handle: 0, linkCredit: 0, echo: true }])
    expect(echo.state).toBe('pending')

    peer.send('flow', { handle: 0 })
    await network.pass()
    expect(echo.state).toBe('resolved')
  })
})

describe('sending', () => {
  test('each message needs a credit and gets the next delivery id', async () => {
    const { peer, send } = await attached(SENDER, { attach: { initialDeliveryCount: 9 } })
    expect(send(1)).toBe(0)
    peer.send('flow', { handle: 0, linkCredit: 2 })
    peer.send('flow', { handle: 0 })

    expect([1, 2, 3].map((bytes) => send(bytes))).toEqual([1, 2, 0])
    expect(peer.received('transfer')).toMatchObject([
      { deliveryId: 0, payload: 'x' },
      { deliveryId: 1, payload: 'xx' },
    ])
    expect(peer.received('flow')).toEqual([])
  })

  test('the largest window and credit are not mistaken for negative numbers', async () => {
    const { peer, send } = await attached(SENDER)
    peer.send('flow', { handle: 0, incomingWindow: 0xffffffff, linkCredit: 0xffffffff })
    expect(send(5)).toBe(5)
  })

  test.each([
    [1024, 1024],
    [100, 512],
  ])('max-frame-size %i splits a message into frames of %i bytes', async (maxFrameSize, frameBytes) => {
    const { peer, send, link } = await attached(SENDER, { open: { maxFrameSize } })
    peer.send('flow', { handle: 0, linkCredit: 2 })
    send(5000)

    const transfers = peer.received('transfer')
    expect(transfers[0]).toMatchObject({ frameBytes, more: true })
    expect(transfers.map(({ payload }) => payload).join('')).toBe('x'.repeat(5000))
    expect(link.credit).toBe(1)
  })

  test('a message that the session window has interrupted continues without a further credit', async () => {
    const { peer, send, link } = await attached(SENDER, { open: { maxFrameSize: 512 } })
    peer.send('flow', { handle: 0, incomingWindow: 2, linkCredit: 1 })
    const rest = send(1200)
    expect(peer.received('transfer')).toHaveLength(2)
    expect(link.awaitsWindow).toBe(true)

    peer.send('flow', { nextIncomingId: 2, incomingWindow: 1 })
    expect(send(1200, rest)).toBe(1200)
    expect(link.awaitsWindow).toBe(false)
  })

  test('a drained sender gives up its credit (AMQP 1.0 §2.6.7)', async () => {
    const { peer, send } = await attached(SENDER)
    send(1)
    peer.send('flow', { handle: 0, linkCredit: 5, drain: true })
    peer.send('flow')
    expect(peer.received('flow')).toMatchObject([{ deliveryCount: 5, linkCredit: 0, drain: true }])
  })

  test('a drain is answered only after the message that waits for the session window', async () => {
    const { peer, send, owner } = await attached(SENDER)
    owner.turnEnded.mockImplementation(() => send(1))
    peer.send('flow', { handle: 0, incomingWindow: 0, linkCredit: 5, drain: true })
    expect(peer.received('flow')).toEqual([])

    peer.send('flow', { incomingWindow: 1 })
    expect(peer.received('flow')).toMatchObject([{ nextOutgoingId: 1, deliveryCount: 5, linkCredit: 0 }])
  })

  test.each([{ handle: 0, linkCredit: 5 }, { handle: undefined }])(
    'an echo for %j is answered although the window is closed',
    async (fields) => {
      const { peer, send, owner, session } = await attached(SENDER)
      owner.turnEnded.mockImplementation(() => send(1))
      peer.send('flow', { ...fields, incomingWindow: 0, echo: true })

      expect(peer.received('flow')).toMatchObject([fields])
      expect(session.answerFlows()).toBe(false)
    },
  )

  test('no flow follows the detach of a link', async () => {
    const { network, peer, session, link } = await attached(SENDER)
    const detaching = session.detach(link)
    peer.send('flow', { handle: 0, echo: true })
    await network.complete(detaching)
    expect(peer.received('flow')).toEqual([])
  })

  test.each([
    ['a settlement', { isReceiver: true, settled: true }, [[2, 4]]],
    ['an unsettled outcome', { isReceiver: true, state: described(Code.accepted, []) }, [[2, 4]]],
    ['no outcome', { isReceiver: true }, []],
    ['the role of a sender', { isReceiver: false, settled: true }, []],
  ])('a disposition with %s reports only finished sends', async (_, fields, ranges) => {
    const { peer, owner } = await attached(SENDER)
    peer.send('disposition', { first: 2, last: 4, ...fields })
    expect(owner.settled.mock.calls.map(([first, last]) => [first, last])).toEqual(ranges)
  })
})
