// The causes of nacks, drops and disconnects on real nodes: over HTTP, in ctl, in the metrics, and beside an older node.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type ApiCluster, startApiCluster } from '@warren/testkit/http'
import { freePort, LocalNode, localNodes, nodeNumber } from '@warren/testkit/nodes'
import { extractRelease, hasReleasedCommit, LAST_RELEASE } from '@warren/testkit/stored-data'
import { connect } from 'amqplib'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'

const FULL = { arguments: { 'x-max-length': 0, 'x-overflow': 'reject-publish' } }
const WAIT_MS = 90_000

/** Declares a full queue on `leader`, and has one publish through `via` nacked. Returns the publisher's connection. */
async function nack(leader, via, queue) {
  const declaring = await connect(leader.uri)
  await (await declaring.createChannel()).assertQueue(queue, FULL)
  await declaring.close()

  const connection = await connect(via.uri, { clientProperties: { connection_name: 'shop' } })
  connection.on('error', () => {})
  const channel = await connection.createConfirmChannel()
  channel.sendToQueue(queue, Buffer.from('m'))
  await expect(channel.waitForConfirms()).rejects.toThrow('nacked')
  return connection
}

describe('two nodes', () => {
  let cluster: ApiCluster
  let metricsPort: number
  beforeAll(async () => {
    cluster = await startApiCluster(2)
    metricsPort = await freePort()
    await cluster.node(2).stop()
    cluster.node(2).options.flags.push('--metrics-host', '127.0.0.1', '--metrics-port', String(metricsPort))
    cluster.node(2).start()
    await cluster.node(2).ready()

    const connection = await nack(cluster.node(1), cluster.node(2), 'full')
    const closed = new Promise((resolve) => connection.on('close', resolve))
    await cluster.node(2).mustCtl('close_all_connections', 'a test')
    await closed
  })
  afterAll(() => cluster?.close())

  test.each([1, 2])('node %i explains the nack and the disconnect of a client that has gone', async (via) => {
    const { value } = await cluster.ask(via, '/refusals')
    const client = { node: cluster.node(2).name, vhost: '/', user: 'guest', client_name: 'shop', protocol: 'amqp091' }
    expect(value).toMatchObject({
      causes: [
        { cause: 'closedByOperator', connections_closed: 1 },
        { cause: 'maxLength', nacked: 1, dropped: 0 },
      ],
      events: [
        { ...client, cause: 'closedByOperator', outcome: 'connection closed' },
        { ...client, cause: 'maxLength', outcome: 'nacked', queue: 'full', remedy: expect.stringContaining('limit') },
      ],
      warnings: [],
    })
  })

  test('a user without permissions in the vhost sees none of its refusals', async () => {
    await cluster.ask(1, '/users/ann', 'PUT', { password: 'ann', tags: 'management' })
    expect(await (await cluster.fetch(1, '/refusals', { user: 'ann' })).json()).toMatchObject({
      causes: [],
      events: [],
    })
    expect((await cluster.fetch(1, '/refusals/%2F', { user: 'ann' })).status).toBe(401)
  })

  test('the metrics count the nack, and ctl lists it after a restart of the application', async () => {
    const metrics = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text()
    expect(metrics).toContain('rabbitmq_refusals_total{cause="maxLength",group="choice"} 1\n')
    expect(metrics).toContain('rabbitmq_refusals_total{cause="diskHung",group="failure"} 0\n')

    await cluster.node(2).mustCtl('stop_app')
    await cluster.node(2).mustCtl('start_app')
    const listed = await cluster.node(2).mustCtl('-s', 'list_refusals', '--cause', 'maxLength', 'outcome', 'queue')
    expect(listed).toBe('nacked\tfull\n')
  })
})

test('nacks cross between this version and the previous release, with their cause', {
  timeout: 300_000,
}, async (context) => {
  context.skip(!hasReleasedCommit(), 'this clone lacks the released commits: run git fetch --unshallow')
  const folder = mkdtempSync(join(tmpdir(), 'warren-refusals-'))
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  const nodes = await localNodes(2, folder)
  const released = new LocalNode({ ...nodeNumber(nodes, 1).options, programs: extractRelease(LAST_RELEASE.commit) })
  const current = nodeNumber(nodes, 2)
  onTestFinished(async () => {
    await Promise.all([released.kill(), current.kill()])
    rmSync(folder, { recursive: true, force: true })
  })
  for (const node of [released, current]) node.start()
  await Promise.all([released.ready(WAIT_MS), current.ready(WAIT_MS)])
  await current.join(released)

  await (await nack(released, current, 'on-released')).close()
  await (await nack(current, released, 'on-current')).close()

  const listed = await current.mustCtl('-s', 'list_refusals', 'outcome', 'cause', 'queue')
  expect(listed.trim().split('\n').sort()).toEqual(['nacked\tmaxLength\ton-current', 'nacked\tmaxLength\ton-released'])

  const { exitCode, stderr } = await current.ctl('find_message', '--message-id', 'any')
  expect(exitCode).toBe(0)
  expect(stderr).not.toContain('skipped')
})
