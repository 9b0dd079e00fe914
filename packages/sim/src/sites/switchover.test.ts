/** Rounds and planned switchovers on whole nodes, with 80 ms of round trip between the sites and AMQP clients. */
import { expect, test } from 'vitest'
import { Scenario } from '../../test-support/site-scenario.ts'
import { AmqpClient } from '../clients/amqp-client.ts'
import { DEFAULT_SETTINGS } from '../cluster/sim-cluster.ts'

const WAIT_MS = 90_000
const PUBLISH_GAP_MS = 7
const QUEUES = { classic: 'classic', quorum: 'quorum', stream: 'stream', consumed: 'quorum' }

/** A client on every serving node publishes to all queues, repeats what was not confirmed, and consumes one queue. */
class Load {
  isPublishing = true
  /** A crash would lose the transient messages of a classic queue. */
  hasTransient = true
  /** Messages are `queue number`. */
  confirmed = []
  unsent = []
  /** The deliveries, as `[message, redelivered]`. */
  delivered = []
  closeReasons = new Set()
  count = 0

  connect(host, queues = ['consumed']) {
    const unconfirmed = new Map()
    let [tag, isOpen] = [0, false]
    const client = new AmqpClient(host, {
      opened: () => {
        isOpen = true
        client.send(1, { kind: 'channel.open' })
        client.send(1, { kind: 'confirm.select', noWait: true })
        client.send(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 50, global: false })
        for (const queue of queues) client.send(1, consume(queue))
        publish()
      },
      received: (_channel, method, content) => {
        if (method.kind === 'basic.deliver') {
          this.delivered.push([content.body.toString(), method.redelivered])
          client.send(1, { kind: 'basic.ack', deliveryTag: method.deliveryTag, multiple: false })
        } else if (method.kind === 'basic.ack' || method.kind === 'basic.nack') {
          for (const [sent, message] of unconfirmed) {
            if (method.multiple ? sent > method.deliveryTag : sent !== method.deliveryTag) continue
            unconfirmed.delete(sent)
            ;(method.kind === 'basic.ack' ? this.confirmed : this.unsent).push(message)
          }
        }
      },
      closed: (reason) => {
        isOpen = false
        this.closeReasons.add(reason)
        this.unsent.push(...unconfirmed.values())
        host.timers.after(100, () => this.connect(host, queues))
      },
    })

    const publish = () => {
      if (!isOpen) return
      host.timers.after(PUBLISH_GAP_MS, publish)
      const message = this.unsent.shift() ?? this.#next()
      if (message === undefined) return

      tag += 1
      unconfirmed.set(tag, message)
      const [routingKey, number] = message.split(' ')
      const content = {
        properties: { deliveryMode: this.hasTransient && number % 3 === 0 ? 1 : 2 },
        body: Buffer.from(message),
      }
      client.send(1, { kind: 'basic.publish', exchange: '', routingKey, mandatory: false, immediate: false }, content)
    }
  }

  #next() {
    if (!this.isPublishing) return undefined
    this.count += 1
    return `${Object.keys(QUEUES)[this.count % 4]} ${this.count}`
  }
}

function consume(queue) {
  const offset = queue === 'stream' ? [{ name: 'x-stream-offset', value: { type: 'longstr', value: 'first' } }] : []
  const flags = { noLocal: false, noAck: false, exclusive: false, noWait: true }
  return { kind: 'basic.consume', queue, consumerTag: queue, ...flags, arguments: offset }
}

const lagOf = (node) => node.application.standby.status().lag

/** The standby site joins under load. */
async function form(seed, { hasTransient = true } = {}) {
  const load = Object.assign(new Load(), { hasTransient })
  let isLoaded = false
  const hooks = { onServing: (host) => isLoaded && load.connect(host) }
  const sites = await Scenario.form(3, 0, { seed, settings: DEFAULT_SETTINGS, hooks })
  const { cluster, east } = sites
  for (const [position, [name, type]] of Object.entries(QUEUES).entries())
    await sites.addQueue(east[position % 3], name, { 'x-queue-type': type })
  await cluster.settle('the queues run')
  isLoaded = true
  for (const { application } of east) load.connect(application)

  await cluster.pass(500)
  await sites.addStandby(2)
  await cluster.poll('the first copy is complete', WAIT_MS, () => lagOf(sites.west[0]).ageMs !== undefined)
  return Object.assign(sites, { load })
}

/** Returns a function that reads the outcome on the same node, which restarts. */
async function begin(sites, node) {
  const results = []
  void node.application.standby.switchOver().then((result) => results.push(result))
  await sites.cluster.poll('the switchover has begun', WAIT_MS, () => results.length > 0)
  expect(results[0]).toMatchObject({ ok: true })
  return () => node.application?.standby?.outcome(results[0].value) ?? { kind: 'inProgress' }
}

async function awaitEnd(sites, outcome) {
  await sites.cluster.poll('the switchover has ended', WAIT_MS, () => outcome().kind !== 'inProgress')
  const ended = outcome()
  await sites.cluster.settle('all nodes run in their roles')
  return ended
}

/** Stops publishing, and consumes all queues. Returns the messages that were delivered more than once. */
async function drain(sites) {
  const { load, cluster } = sites
  load.isPublishing = false
  await cluster.poll('all publishes are confirmed', WAIT_MS, () => load.confirmed.length === load.count)
  load.connect(sites.servingNode.application, ['classic', 'quorum', 'stream'])
  await cluster.pass(8_000)

  const received = new Set()
  const repeated = load.delivered.filter(([message]) => received.has(message) || !received.add(message))
  expect(
    load.confirmed.filter((message) => !received.has(message)),
    'lost messages',
  ).toEqual([])
  return repeated
}

test('a switchover there and back, under load, loses and duplicates nothing', async () => {
  const sites = await form(1)
  const { east, west, cluster, load } = sites

  for (const [caller, serving, standby] of [
    [east[1], west, east],
    [east[2], east, west],
  ]) {
    const confirmedBefore = load.confirmed.length
    expect(await awaitEnd(sites, await begin(sites, caller))).toEqual({ kind: 'finished' })
    await cluster.pass(500)

    expect(serving.every(({ isServing }) => isServing)).toBe(true)
    expect(standby.some(({ isServing }) => isServing)).toBe(false)
    expect(load.confirmed.length).toBeGreaterThan(confirmedBefore)
  }

  // As after any close, a delivery is repeated if the node had not read its acknowledgement.
  const repeated = await drain(sites)
  expect(repeated.filter(([message, isRedelivered]) => !(isRedelivered && message.startsWith('consumed')))).toEqual([])
  expect(repeated.length, 'at most the prefetch of five connections').toBeLessThanOrEqual(250)
  expect([...load.closeReasons].join()).toContain('320 CONNECTION_FORCED - the cluster is switching over')
})

test('the lag is below two seconds on every node, and names its reason while the link is cut', async () => {
  const sites = await form(3)
  const { cluster, east, west } = sites
  await cluster.pass(1_000)

  const ages = []
  for (let sample = 0; sample < 30; sample += 1) {
    await cluster.pass(70)
    ages.push(...[...east, ...west].map((node) => lagOf(node).ageMs))
  }
  expect(Math.max(...ages)).toBeLessThan(2_000)

  cluster.cutSites()
  await cluster.pass(6_000)
  expect(lagOf(east[1]).obstacle.kind).toBe('standbyUnreachable')
  const { confirmedBeforeMs } = lagOf(west[0])

  west[0].crash()
  west[0].start()
  await cluster.poll('the standby member has restarted', WAIT_MS, () => west[0].isRunning)
  expect(lagOf(west[0])).toMatchObject({ confirmedBeforeMs, obstacle: { kind: 'noReport' } })
})

test('a switchover finishes although the Raft leader crashes in the pause', async () => {
  const sites = await form(4, { hasTransient: false })
  const { cluster, east, west } = sites
  const outcome = await begin(sites, west[0])
  await cluster.poll('the pause has begun', WAIT_MS, () => outcome().phase === 'paused')
  await cluster.pass(500)

  const leader = east.find(({ service }) => service.isLeader)
  leader.crash()
  await cluster.pass(3_000)
  leader.start()

  expect(await awaitEnd(sites, outcome)).toEqual({ kind: 'finished' })
  await drain(sites)
})

test('the primary site serves again if the link is cut in the pause', async () => {
  const sites = await form(5)
  const { cluster, east, load } = sites
  const outcome = await begin(sites, east[0])
  await cluster.poll('the pause has begun', WAIT_MS, () => outcome().phase === 'paused')
  cluster.cutSites()
  await cluster.pass(29_000)
  expect(east.some(({ isServing }) => isServing)).toBe(false)
  const confirmedInPause = load.confirmed.length

  await cluster.pass(2_000)
  expect(outcome()).toEqual({ kind: 'cancelled', reason: 'timeout' })
  expect(load.confirmed.length).toBeGreaterThan(confirmedInPause)
  await drain(sites)
})
