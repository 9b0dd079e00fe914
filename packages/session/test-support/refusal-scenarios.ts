/** Every protocol records each nack, drop and close once, on one node, with its true cause. */
import { type PlainTable, plainToTable } from '@warren/codec'
import { fake } from '@warren/fakes'
import { type Incarnation, type NodeId, present } from '@warren/kernel'
import { type Command, LIMITS_NAME, VHOST_LIMITS } from '@warren/model'
import { expect, test } from 'vitest'
import { HOLDS_MS } from '../../amqp/test-support/async-backend.ts'
import type { ScenarioDriver, ScenarioLogin } from './scenario-driver.ts'

const NODES = ['a', 'b', 'c']
const GUEST = { user: 'guest', password: 'guest', vhost: '/' }

/** Three nodes with the queue `q`, which `a` leads. `taken` returns the refusals of all nodes since its last call. */
async function start(driver: ScenarioDriver, declared: PlainTable = {}, mirrors = ['b']) {
  const cluster = await present(driver.open)(NODES, { messageBytesMax: 100, consumerTimeoutMs: 60_000 })
  const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
  const queue = { vhost: '/', name: 'q', arguments: plainToTable({ ...driver.queueArguments, ...declared }) }
  await cluster.commit(fake<Command>({ kind: 'declareQueue', ...queue, leader: 'a', mirrors, ...flags }))

  const recorded: string[] = []
  for (const node of NODES)
    cluster.node(node).broker.refusals.watch(({ outcome, cause }) => recorded.push(`${node} ${outcome} ${cause}`))
  const taken = async (): Promise<readonly string[]> => {
    await cluster.quiet()
    return recorded.splice(0)
  }
  const connect = (node: string, more: Partial<ScenarioLogin> = {}) =>
    driver.connect(cluster, node, { ...GUEST, ...more })
  return { cluster, connect, taken }
}

export function refusals(driver: ScenarioDriver): void {
  test('ordinary publishing, consuming and disconnecting record no refusal', async () => {
    const { cluster, connect, taken } = await start(driver)
    const [publisher, consumer] = [await connect('c'), await connect('b')]
    consumer.subscribe('q', 0)
    await cluster.quiet()
    publisher.publish('q', 'm')
    expect(await consumer.events()).toEqual(['delivered m'])

    cluster.node('c').broker.setAlarm('memory', true)
    for (const client of [publisher, consumer]) client.disconnect()
    await cluster.pass(61_000)
    expect(await taken()).toEqual([])
  })

  if (driver.queueArguments === undefined) {
    test('the messages of a deleted queue are dropped once, on its leader', async () => {
      const { cluster, connect, taken } = await start(driver)
      const client = await connect('c')
      for (const body of ['1', '2']) client.publish('q', body)
      await client.events()
      const name = driver.hasSessions ? 'mqtt-subscription-qqos1' : 'q'
      await cluster.commit(fake<Command>({ kind: 'deleteQueue', vhost: '/', name, force: false }))

      expect((await taken()).filter((refusal) => refusal.includes('drop'))).toEqual(['a drop queueDeleted'])
      expect(cluster.node('a').broker.refusalHistory.totalOf('queueDeleted')).toBe(2)
    })
  }

  test('a publisher that an alarm blocks records nothing until the node closes its connection', async () => {
    const { cluster, connect, taken } = await start(driver)
    const client = await connect('c')
    client.publish('q', 'before')
    await client.events()
    cluster.node('c').broker.setAlarm('memory', true)
    client.publish('q', 'blocked')
    expect(await taken()).toEqual([])

    cluster.node('c').broker.destroyConnections()
    await cluster.pass(61_000)
    expect(await taken(), 'the close stands for the publishes too').toEqual(['c close maintenance'])
  })

  messageRefusals(driver)
  if (driver.isDirect !== true) clientRefusals(driver)
}

function messageRefusals(driver: ScenarioDriver): void {
  if (driver.queueArguments !== undefined) {
    test('a stream publisher that the node ends has the cause of the refusal', async () => {
      const { cluster, connect, taken } = await start(driver)
      const client = await connect('c')
      cluster.node('c').broker.refuseConfirms(true)
      client.publish('q', 'm')
      expect(await taken()).toEqual(['c closeChannel noMetadataQuorum'])
    })
    return
  }

  test.each([
    ['a', ['b']],
    ['c', ['b']],
    ['c', []],
  ])(
    "a nack is recorded once, on the publisher's node %s, with the leader's cause (mirrors: %j)",
    async (node, mirrors) => {
      const { cluster, connect, taken } = await start(
        driver,
        { 'x-max-length': 1, 'x-overflow': 'reject-publish' },
        mirrors,
      )
      const client = await connect(node)
      client.publish('q', 'fits')
      expect(await client.events()).toEqual(['confirmed 1'])
      client.publish('q', 'refused')

      const [nack, ...others] = await taken()
      expect(nack).toBe(`${node} nack maxLength`)
      // A protocol without a nack closes the connection for the same cause.
      expect(others.filter((event) => event !== `${node} close maxLength`)).toEqual([])
      expect([...cluster.node(node).broker.refusalHistory.entries()][0]).toMatchObject({
        vhost: '/',
        queue: driver.hasSessions ? 'mqtt-subscription-qqos1' : 'q',
        user: 'guest',
        count: 1,
      })
    },
  )

  test("a message that a queue's TTL or length limit removes is recorded once, on the leader", async () => {
    const { cluster, connect, taken } = await start(driver, { 'x-max-length': 1, 'x-message-ttl': 5_000 })
    const client = await connect('c')
    for (const body of ['displaced', 'expires']) client.publish('q', body)
    expect(await taken()).toEqual(['a drop maxLength'])
    await cluster.pass(7_000)
    expect(await taken()).toEqual(['a drop messageExpired'])
  })

  if (driver.hasSessions) return
  test('a consumer whose queue has lost its node is recorded as cancelled once', async () => {
    const { cluster, connect, taken } = await start(driver, {}, [])
    ;(await connect('c')).subscribe('q', 0)
    await cluster.quiet()
    for (const node of ['b', 'c']) cluster.network.break('a' as NodeId, node as NodeId)
    await cluster.commit({ kind: 'nodeDown', node: 'a' as NodeId, incarnation: 1 as Incarnation })
    await cluster.pass(100)
    expect(await taken()).toEqual(['c cancel leaderUnreachable'])
  })
}

function clientRefusals(driver: ScenarioDriver): void {
  test('a refused login is recorded with its cause', async () => {
    const { cluster, connect, taken } = await start(driver)
    await cluster.addUser('ann')
    await connect('a', { password: 'wrong' })
    expect(await taken()).toEqual(['a close authenticationFailed'])
    await connect('a', { user: 'ann', password: 'ann' })
    expect(await taken()).toEqual(['a close accessRefused'])

    const value = JSON.stringify({ 'max-connections': 0 })
    await cluster.commit(
      fake<Command>({ kind: 'setParameter', component: VHOST_LIMITS, vhost: '/', name: LIMITS_NAME, value }),
    )
    await connect('a')
    await cluster.pass(61_000)
    expect(await taken()).toEqual(['a close countLimit'])
  })

  test("an operator's close is recorded once, and the record outlasts the connection", async () => {
    const { cluster, connect, taken } = await start(driver)
    await connect('a')
    const { broker } = cluster.node('a')
    const { name } = present(broker.listConnections()[0])
    broker.closeConnection(name, 'by request')
    await cluster.pass(61_000)

    expect(await taken()).toEqual(['a close closedByOperator'])
    expect(broker.connectionCount).toBe(0)
    expect([...broker.refusalHistory.entries()]).toMatchObject([
      { connection: name, vhost: '/', user: 'guest', detail: expect.stringContaining('by request') },
    ])
  })

  test('a message above the size limit ends its channel or connection with that cause', async () => {
    const { connect, taken } = await start(driver)
    ;(await connect('a')).publish('q', 'x'.repeat(101))
    const recorded = await taken()
    expect(recorded.at(-1)).toMatch(/^a close(Channel)? messageTooLarge$/)
    expect(recorded.filter((event) => !event.endsWith('messageTooLarge'))).toEqual([])
  })

  test('a revoked permission ends a subscription with that cause', async () => {
    const { cluster, connect, taken } = await start(driver)
    const all = { configure: '.*', write: '.*', read: '.*' }
    await cluster.addUser('ann', all)
    ;(await connect('c', { user: 'ann', password: 'ann' })).subscribe('q', 0)
    await cluster.pass(1_000)
    await cluster.commit(fake<Command>({ kind: 'setPermissions', user: 'ann', vhost: '/', ...all, read: '^$' }))
    await cluster.pass(2 * HOLDS_MS)
    expect(await taken()).toEqual([expect.stringMatching(/^c (close|closeChannel|cancel) accessRefused$/)])
  })
}
