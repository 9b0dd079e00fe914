// The commands of packages/docs/standby-site.md in their order, with one real node in each site.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { clusterStatus, freePort, LocalNode, startCluster, until } from '@warren/testkit/nodes'
import { expect, onTestFinished, test } from 'vitest'

const AUTHORIZATION = `Basic ${btoa('guest:guest')}`

/** Restarts a node of the cluster with ports for HTTP and metrics. */
async function withHttp(original) {
  await original.kill()
  const [port, metricsPort] = [await freePort(), await freePort()]
  const node = new LocalNode({
    ...original.options,
    flags: [...(original.options.flags ?? []), '--http-port', String(port), '--metrics-port', String(metricsPort)],
  })
  onTestFinished(() => node.kill())
  node.start()
  await node.ready()

  const api = async (method, path, body) => {
    const headers = { authorization: AUTHORIZATION, 'content-type': 'application/json' }
    const response = await fetch(`http://127.0.0.1:${port}/api/${path}`, {
      method,
      headers,
      body: JSON.stringify(body),
    })
    return { status: response.status, body: await response.json().catch(() => undefined) }
  }
  const json = async (...words) => JSON.parse(await node.mustCtl(...words, '--formatter', 'json'))
  const metrics = async () => (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text()
  return { node, api, json, metrics }
}

function publish({ api }, payload) {
  const message = { routing_key: 'orders', payload, payload_encoding: 'string', properties: { delivery_mode: 2 } }
  return api('POST', 'exchanges/%2F/amq.default/publish', message)
}

function caughtUp({ api }) {
  const now = Date.now()
  return until('the standby has every message', async () => (await api('GET', 'standby')).body.confirmed_before > now)
}

/** The node writes the file in the background, and reports the lag from it after a restart. */
function lagIsStored({ node }) {
  const now = Date.now()
  const stored = () => JSON.parse(readFileSync(join(node.options.folder, 'standby-lag.json'), 'utf8'))
  return until('the standby has stored its lag', () => stored().confirmedBeforeMs > now)
}

async function expectUsableStandby(standby) {
  const { node, api, metrics } = standby
  expect((await api('GET', 'health/checks/is-in-service')).status, 'for a load balancer').toBe(503)
  expect((await api('GET', 'health/checks/local-alarms')).status, 'for a monitor').toBe(200)
  expect((await api('GET', `nodes/${node.name}`)).body).toMatchObject({ running: true, standby: true })
  expect((await api('GET', 'queues')).body).toMatchObject([{ name: 'orders' }])
  expect(await node.control('drain', []), 'the stop hook').toBeDefined()
  expect(await metrics()).toMatch(/^rabbitmq_node_is_standby 1$.*^rabbitmq_standby_lag_seconds [\d.]+$/ms)

  const refusal = { status: 503, body: { reason: expect.stringContaining('standby site') } }
  expect(await publish(standby, 'refused')).toMatchObject(refusal)
  expect(await api('DELETE', 'queues/%2F/orders/contents')).toMatchObject(refusal)
}

test('an operator promotes the standby, republishes what the old site kept, and switches back', async () => {
  const cluster = await startCluster(2, { joined: false, siteOf: (number) => (number === 1 ? 'east' : 'west') })
  onTestFinished(() => cluster.close())
  const [east, west] = await Promise.all(cluster.nodes.map(withHttp))
  expect((await east.api('GET', 'health/checks/standby-lag')).status, 'without a standby').toBe(503)

  await west.node.mustCtl('stop_app')
  await west.node.mustCtl('join_cluster', `${east.node.name}:${east.node.options.clusterPort}`)
  await west.node.mustCtl('start_app')
  await east.api('PUT', 'queues/%2F/orders', { durable: true })
  await publish(east, 'copied')
  await caughtUp(west)
  expect(await east.node.mustCtl('check_standby_lag', '--max-seconds', '600')).toContain('Standby site west is')
  expect(await east.node.mustCtl('cluster_status')).toMatch(/Lag: [\d.]+ seconds, \d+ bytes/)
  expect((await east.api('GET', 'findings')).body, 'the standby is not down').not.toContainEqual(
    expect.objectContaining({ type: 'node_down' }),
  )
  await expectUsableStandby(west)
  expect((await clusterStatus(west.node)).running).toEqual([east.node.name])
  expect((await west.api('POST', 'standby/promotion', { force: true })).body.reason).toContain('still running')
  expect(await east.json('set_standby_vhosts', 'other', '--dry-run')).toMatchObject({ queues_uncovered: 1 })
  expect(await east.json('rebalance_standby')).toMatchObject({ outcome: 'changed', queues_moved: 0 })

  await lagIsStored(west)
  await west.node.kill()
  expect((await publish(east, 'kept')).body).toEqual({ routed: true })
  await east.node.kill()
  west.node.start()
  await west.node.ready()
  await expectUsableStandby(west)
  expect((await clusterStatus(west.node)).running, 'without the primary site').toEqual([])
  expect((await west.api('GET', `healthchecks/node/${east.node.name}`)).body).toMatchObject({ status: 'failed' })
  expect(await west.node.mustCtl('promote_standby', '--dry-run')).toContain('nothing was changed')
  expect((await west.api('POST', 'standby/promotion', {})).status, 'without force').toBe(409)
  expect(await west.json('promote_standby', '--force')).toMatchObject({ outcome: 'promoted' })

  east.node.start()
  await until(
    'the message is kept',
    async () => (await west.api('GET', 'kept-messages')).body[0]?.state === 'kept',
    60_000,
  )
  await east.node.ready() // It reports its kept messages to other nodes before its start has ended.
  expect(await east.metrics()).toContain('rabbitmq_node_kept_messages 1')
  expect((await west.api('GET', 'findings')).body).toContainEqual(expect.objectContaining({ type: 'kept_messages' }))
  expect(await west.json('list_kept_messages')).toMatchObject([{ vhost: '/', queue: 'orders', messages: 1 }])
  expect(await west.json('discard_kept_messages', '--vhost', 'other')).toMatchObject({ messages: 0 })
  expect((await west.api('POST', 'kept-messages/discard', {})).status, 'without a selection').toBe(400)
  expect(await west.json('republish_kept_messages', '--all', '--wait')).toMatchObject({
    outcome: 'republished',
    messages: 1,
  })

  expect(await west.node.mustCtl('switchover', '--dry-run')).toContain('Site east would become the primary site')
  expect(await west.json('switchover')).toMatchObject({ outcome: 'finished', primary_site: 'east' })
  const taken = await east.api('POST', 'queues/%2F/orders/get', {
    count: 5,
    ackmode: 'ack_requeue_false',
    encoding: 'auto',
  })
  expect(taken.body.map(({ payload }) => payload)).toEqual(['copied', 'kept'])
  expect(await west.json('standby_status')).toMatchObject({ is_standby: true, switchover: null, promotions: 1 })
}, 180_000)
