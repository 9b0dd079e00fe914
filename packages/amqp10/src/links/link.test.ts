import { describe, expect, test } from 'vitest'
import { attached, fieldList, flowsOf, framesNamed, lastFields, Q, singleNode } from '../../test-support/single-node.ts'
import { described, symbol, symbolMap, symbols, typed } from '../../test-support/test-client.ts'

const SETTLED = { 3: typed('ubyte', 1) }
const BROWSER = fieldList({ 0: Q, 6: symbol('copy') })
const REPLIES = { 4: true, 10: symbols('rabbitmq:volatile-queue') }
const SELECTOR = symbolMap({ selector: described('apache.org:selector-filter:string', 'a = 1') })
const NO_LOCAL = symbolMap({ local: described('apache.org:no-local-filter:list') })

describe('an attach', () => {
  test('of a sender is answered with its termini and the size limit', async () => {
    const { client } = await singleNode({ config: { messageBytesMax: 5_000 } })

    await attached(client, client.sender(Q, { ...SETTLED, 4: typed('ubyte', 1), 13: symbolMap({ own: 1 }) }))

    expect(lastFields(client, 'attach')).toEqual([
      'link-0',
      0, // handle
      true, // role: receiver
      1, // snd-settle-mode: settled
      0, // rcv-settle-mode: first
      { source: [] },
      { target: [Q] },
      null,
      null,
      null,
      5_000, // max-message-size
    ])
  })

  test('of a receiver is answered with its termini and the initial delivery count', async () => {
    const { client } = await singleNode()

    await attached(client, client.receiver(Q))

    expect(lastFields(client, 'attach')).toEqual([
      'link-0',
      0, // handle
      false, // role: sender
      0, // snd-settle-mode: unsettled
      0, // rcv-settle-mode: first
      { source: [Q] },
      { target: [] },
      null,
      null,
      0, // initial-delivery-count
    ])
  })

  test.each([
    ['no valid target', (client) => client.sender(Q, { 5: null, 6: null })],
    ['no valid source', (client) => client.receiver(Q, { 5: 'text', 6: described('coordinator') })],
    ['dynamic terminus has an address', (client) => client.sender(fieldList({ 0: Q, 4: true }))],
    ['dynamic terminus has an address', (client) => client.receiver(fieldList({ 0: Q, 4: true }))],
    ['apply only to a topic', (client) => client.receiver(fieldList({ 0: Q, 10: symbols('shared') }))],
    ['apply only to a topic', (client) => client.receiver(fieldList({ 0: Q, 7: NO_LOCAL }))],
    ['cannot have a selector', (client) => client.receiver(fieldList({ ...REPLIES, 7: SELECTOR }), SETTLED)],
    ['sender settle mode settled', (client) => client.receiver(fieldList(REPLIES))],
    ["no queue 'missing'", (client) => client.receiver('/queues/missing')],
    ["no exchange 'missing'", (client) => client.sender('/exchange/missing')],
  ])('is refused with one detach: %s (%#)', async (reason, attach) => {
    const { cluster, client } = await singleNode()

    client.detach(attach(client))

    expect(await client.events()).toEqual(['refused', expect.stringContaining('detached')])
    expect(lastFields(client, 'detach')[2].error[1]).toContain(reason)
    expect(cluster.node().logLines.join('\n')).toContain('link detached with an error')
  })
})

describe('a link on which the client sends', () => {
  test('counts a delivery once, whether it is split or aborted', async () => {
    const { client, sessionFacts, readyCount } = await singleNode()
    const sender = await attached(client, client.sender(Q, { 9: 10 }))
    const [{ credit }] = flowsOf(client)

    client.send(sender, 'aborted', { 5: true })
    client.frame('transfer', fieldList({ 0: sender, 9: true }))
    client.send(sender, 'split', {}, 5)
    client.flow(sender)
    client.flow(sender, null, { echo: true })

    expect(await client.events()).toEqual(['accepted 1'])
    expect(flowsOf(client).slice(1)).toMatchObject([{ handle: sender, deliveryCount: 12, credit: credit - 2 }])
    expect(sessionFacts().incoming_links).toMatchObject([{ unconfirmed_messages: 0 }])
    expect(await readyCount()).toBe(1)
  })

  test.each([
    ['link', SETTLED, {}],
    ['transfer', {}, { 4: true }],
  ])('ends at an invalid message that its %s has settled, and ignores later ones', async (_, link, transfer) => {
    const { client, readyCount } = await singleNode()
    const sender = await attached(client, client.sender(Q, link))

    for (const message of ['before', Buffer.of(1), 'after']) client.send(sender, message, transfer)

    expect(await client.events()).toEqual(['detached amqp:decode-error'])
    expect(await readyCount()).toBe(1)
  })

  test('ends as soon as an incomplete message exceeds the limits for a body and its sections', async () => {
    const { client } = await singleNode({ config: { messageBytesMax: 1_000 } })
    const sender = await attached(client, client.sender(Q))

    client.send(sender, Buffer.alloc(1_000 + 131_072), { 5: true })
    expect(await client.events()).toEqual([])

    client.send(sender, Buffer.alloc(1), { 1: null, 5: true })
    expect(await client.events()).toContain('detached amqp:link:message-size-exceeded')
  })
})

describe('a link on which the client receives', () => {
  test('subtracts the deliveries in transit from the credit and the window of a flow (§2.5.6, §2.6.7)', async () => {
    const { client, fill, sessionFacts } = await singleNode()
    await fill('1', '2', '3')
    const receiver = client.receiver(Q)
    client.flow(receiver, 3)
    await client.read()

    // The client counts 1 of 3 transfers against a window of 10, and none of the deliveries against a credit of 5.
    client.frame('flow', [1, 10, 0, 10, receiver, null, 5])
    client.frame('flow', [1, 10, 0, 10, receiver])

    expect(sessionFacts()).toMatchObject({
      remote_incoming_window: 8,
      outgoing_links: [{ credit: 2, max_message_size: 'unlimited' }],
    })
    expect(new Set(framesNamed(client, 'transfer').map(({ fields }) => fields[2])).size, 'distinct tags').toBe(3)
  })

  test.each([
    [3_500, 1_024],
    [150_000, 40_000],
  ])('sends %i bytes in frames of %i, one for each opening of the window', async (bytes, frameMax) => {
    const { client, fill } = await singleNode({ login: { open: { 2: frameMax } } })
    const data = ''.padEnd(bytes, 'abcdefg')
    await fill({ data, footer: { checksum: 1 } })
    client.window = 1
    client.flow(client.receiver(Q), 1)

    for (const count of [1, 2, 3, 4]) {
      await client.read()
      expect(framesNamed(client, 'transfer')).toHaveLength(count)
      client.flow()
    }
    client.flow(0, 0, { echo: true })

    expect((await client.events()).at(-1)).toBe('flow count=1 credit=0')
    expect(client.messages).toMatchObject([{ id: 0, data, footer: { checksum: 1 } }])
  })

  test('sends no more of an incomplete message after its detach', async () => {
    const { client, fill } = await singleNode({ login: { open: { 2: 1_024 } } })
    await fill('x'.repeat(3_000))
    client.window = 1
    client.flow(client.receiver(Q), 1)
    await client.read()

    client.detach(0)
    client.flow()
    await client.read()

    expect(framesNamed(client, 'transfer')).toHaveLength(1)
  })

  test.each([
    [typed('int', 3), [{ name: 'x-priority', value: { value: 3 } }]],
    [typed('double', 1.5), []],
  ])('takes the consumer priority %j only if it is an integer', async (priority, table) => {
    const { client, broker } = await singleNode()

    await attached(client, client.receiver(Q, { 13: symbolMap({ 'rabbitmq:priority': priority }) }))

    expect(broker.listConsumers()).toMatchObject([{ arguments: table }])
  })

  test('ignores the link property of internal shovels', async () => {
    const { client, fill } = await singleNode()
    await fill('m')

    client.flow(client.receiver(Q, { 13: symbolMap({ 'warren:stored-content': true }) }), 1)

    expect(await client.events()).toEqual(['attached', 'message m'])
  })
})

describe('a browser', () => {
  test.each([null, SELECTOR])(
    'stays within its credit and window, and is drained after its last message (%#)',
    async (filters) => {
      const { client, fill } = await singleNode()
      await fill(...['1', '2', '3'].map((data) => ({ application: { a: 1 }, data })))
      const browser = await attached(client, client.receiver([...BROWSER, filters]))

      client.flow(browser, 1, { drain: true })
      expect(await client.events()).toEqual(['message 1', 'drained count=1 credit=0'])

      client.window = 1
      client.flow(browser, 5, { drain: true, echo: true })
      expect(await client.events()).toEqual(['message 2'])

      client.flow()
      expect(await client.events()).toEqual(['message 3', 'drained count=6 credit=0'])
    },
  )

  test('receives messages that are published later', async () => {
    const { cluster, client, fill } = await singleNode()
    client.flow(client.receiver(BROWSER), 5)
    await client.events()

    await fill('m')
    await cluster.pass(1_000)

    expect(await client.events()).toEqual(['message m'])
  })

  test('releases its waiting messages and its selector at the detach', async () => {
    const { client, fill, broker } = await singleNode()
    await fill({ application: { a: 1 }, data: 'm' })
    const { backlog, subscription } = broker.memory.shares
    const { bytes } = subscription
    client.window = 0
    client.flow(client.receiver([...BROWSER, SELECTOR]), 1)
    await client.read()
    expect(backlog.bytes).toBeGreaterThan(0)

    client.detach(0)
    await client.read()

    expect(backlog.bytes).toBe(0)
    expect(subscription.bytes).toBe(bytes)
  })
})
