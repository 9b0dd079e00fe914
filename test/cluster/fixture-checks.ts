// Opens a recorded fixture with this checkout, and compares the cluster with the fixture's manifest.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { open } from '@warren/testkit/clients'
import { freePort, LocalNode, localNodes, queueFacts } from '@warren/testkit/nodes'
import {
  callApi,
  listChanges,
  mqttOptions,
  PERSISTENT,
  receive,
  unpackFolder,
  withChannelOf,
  withStreamClient,
} from '@warren/testkit/stored-data'
import mqtt from 'mqtt'
import { expect, onTestFinished } from 'vitest'

/** Published after the stored messages. Its arrival shows that no further message precedes it. */
const MARKER = 'published after the upgrade'
const POLL = { interval: 250 }
/** The history of changes needs the feature flag of this release. */
const HISTORY_RELEASE = '0.8.0'

export function unpackFixture({ file }) {
  const folder = mkdtempSync(join(tmpdir(), 'warren-stored-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  unpackFolder(readFileSync(file), folder)
  return folder
}

/** Starts `count` nodes on the data directories in `folder`. A node without a directory starts blank. */
export async function startFixture(folder, count, manifestFile) {
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  const httpPort = await freePort()
  const nodes = (await localNodes(count, folder, [], ['mqtt', 'stream'])).map(({ options }, index) => {
    return new LocalNode({
      ...options,
      nodesPerMachine: 1,
      flags: index === 0 ? ['--http-port', String(httpPort)] : [],
    })
  })
  onTestFinished(() => Promise.all(nodes.map((node) => node.kill())))
  await startAll(nodes)
  return {
    nodes,
    node: nodes[0],
    api: (method, path, body?) => callApi(httpPort, method, path, body),
    manifest: JSON.parse(readFileSync(join(folder, manifestFile), 'utf8')),
  }
}

export async function startAll(nodes) {
  for (const node of nodes) node.start()
  await Promise.all(nodes.map((node) => node.ready()))
}

export async function expectDefinitions({ node, api, manifest }) {
  const exported = {
    ...(await api('GET', ['definitions'])),
    operator_policies: await api('GET', ['operator-policies']),
  }
  for (const [section, declared] of Object.entries(manifest.definitions)) {
    const found = exported[section].filter((definition) => !isUndeclared(definition))
    for (const definition of declared) expect(found, section).toContainEqual(expect.objectContaining(definition))
    expect(found.length, `${section}: ${JSON.stringify(found)}`).toBe(declared.length)
  }
  for (const [user, password] of Object.entries(manifest.passwords)) {
    await (await open(Object.assign(new URL(node.uri), { username: user, password }).href)).close()
  }
  for (const queue of manifest.paused) expect(await queueFacts(node, queue, 'paused')).toMatchObject({ paused: true })
}

/** Every node's history must contain the entries of the manifest. It may also have entries from the latest start. */
export async function expectChanges({ nodes, manifest }, { release }) {
  // A release does not list the flags of later releases as disabled.
  const knowsFlag = release.version.localeCompare(HISTORY_RELEASE, 'en', { numeric: true }) >= 0
  if (!knowsFlag || manifest.disabledFlags.includes(`warren_${HISTORY_RELEASE}`)) return

  expect(manifest.changes?.length ?? 0, 'the entries of the history in the manifest').toBeGreaterThan(0)
  for (const node of nodes) {
    const changes = await listChanges(node)
    for (const change of manifest.changes) expect(changes, node.name).toContainEqual(change)
  }
}

/** An export also has the cluster's identity and the queues of MQTT sessions, and operator policies as parameters. */
function isUndeclared({ name = '', destination = '', component }) {
  return (
    component === 'operator_policy' ||
    /^(?:internal_cluster_id|cluster_name)$|^mqtt-subscription-/.test(name || destination)
  )
}

/** A queue may still be recovering, or applying a commit, when the nodes have started. */
export async function expectCounts({ node, manifest }) {
  for (const [vhost, queues] of Map.groupBy(manifest.queues, ({ vhost }) => vhost)) {
    const counts = Object.fromEntries(queues.map(({ name, messages }) => [name, messages.length]))
    await expect.poll(() => countsIn(node, vhost), POLL).toMatchObject(counts)
  }
}

export async function expectMessages(cluster) {
  await expectCounts(cluster)
  await Promise.all([
    ...cluster.manifest.queues.map((queue) => expectQueue(cluster.node, queue)),
    ...cluster.manifest.streams.map((stream) => expectStream(cluster.node, stream)),
    expectMqtt(cluster),
  ])
}

async function countsIn(node, vhost) {
  const answer = await node.list('list_queues', ['name', 'messages'], undefined, vhost)
  return Object.fromEntries(answer?.rows.map(({ name, messages }) => [name, messages]) ?? [])
}

async function expectCount(node, queue, count) {
  await expect.poll(async () => (await countsIn(node, '/'))[queue], { ...POLL, message: queue }).toBe(count)
}

/** The messages stay in the queue. */
function messagesOf(node, vhost, name, count) {
  return withChannelOf(node, vhost, (channel) => receive(channel, name, count))
}

async function expectQueue(node, { vhost, name, messages }) {
  const found = (await messagesOf(node, vhost, name, messages.length)).map(({ fields, content, properties }) => {
    return { exchange: fields.exchange, routingKey: fields.routingKey, body: content.toString(), properties }
  })
  expect(found, name).toMatchObject(messages)
}

async function expectBodies(node, queue, bodies) {
  await expectCount(node, queue, bodies.length)
  expect(bodiesOf(await messagesOf(node, '/', queue, bodies.length)), queue).toEqual(bodies)
}

function bodiesOf(messages) {
  return messages.map(({ content }) => content.toString())
}

function publish(node, exchange, routingKey, body, headers = {}) {
  return withChannelOf(node, '/', (channel) => {
    channel.publish(exchange, routingKey, Buffer.from(body), { ...PERSISTENT, headers })
    return channel.waitForConfirms()
  })
}

function readStream(node, name, count, args = {}) {
  const options = { arguments: { 'x-stream-offset': 'first', ...args } }
  return withChannelOf(node, '/', (channel) => receive(channel, name, count, options))
}

async function expectStream(node, { name, bodies, offsets = {}, sequences = {}, groups = {} }) {
  await publish(node, '', name, MARKER)
  const all = [...bodies, MARKER]
  const found = await readStream(node, name, all.length)
  expect(bodiesOf(found), name).toEqual(all)
  expect(found.map(({ properties }) => properties.headers['x-stream-offset'])).toEqual([...all.keys()])

  for (const [group, next] of Object.entries(groups)) {
    const rest = await readStream(node, name, all.length - next, { 'x-stream-group': group })
    expect(bodiesOf(rest), `the group ${group}`).toEqual(all.slice(next))
  }
  await withStreamClient(node, async (client) => {
    for (const [consumer, offset] of Object.entries(offsets)) {
      expect(await client.request('queryOffset', consumer, name)).toEqual({ code: 1, offset })
    }
    for (const [publisher, sequence] of Object.entries(sequences)) {
      expect(await client.request('querySequence', publisher, name)).toEqual({ code: 1, sequence })
    }
  })
}

function connectMqtt(node, clientId?) {
  const client = mqtt.connect(mqttOptions(node, clientId))
  onTestFinished(() => client.endAsync(true))
  const received = []
  client.on('message', (topic, payload, { properties }) => {
    received.push({ topic, payload: payload.toString(), userProperties: { ...properties?.userProperties } })
  })
  return { client, received }
}

async function expectMqtt({ node, manifest }) {
  for (const { clientId, topic, messages } of manifest.sessions) {
    // The marker arrives only if the session still has its subscription.
    const { client, received } = connectMqtt(node, clientId)
    await client.publishAsync(topic, MARKER, { qos: 1 })
    await expect.poll(() => received).toEqual([...messages, { topic, payload: MARKER, userProperties: {} }])
  }
  if (manifest.retained.length === 0) return

  const { client, received } = connectMqtt(node)
  await client.subscribeAsync('tariff/#', { qos: 1 })
  await expect.poll(() => received.toSorted((a, b) => a.topic.localeCompare(b.topic))).toEqual(manifest.retained)
}

/** Each kind of message still waits, and arrives once the test ends the wait. */
export async function expectWaitingMessages({ node, api, manifest }) {
  await Promise.all([
    ...manifest.delayed.map(async ({ exchange, dueMs, queue, bodies }) => {
      await expectCount(node, queue, 0)
      const listed = JSON.parse(
        await node.mustCtl('list_scheduled_messages', exchange, 'payload', 'due', '--formatter', 'json'),
      )
      expect(listed.map(({ payload }) => payload)).toEqual(bodies)
      // A node stores a delay, which begins a moment after it was calculated.
      for (const { due } of listed) expect(new Date(due).getTime()).toBeCloseTo(dueMs, -4)
    }),
    ...manifest.retried.map(async ({ queue, bodies }) => {
      await expect
        .poll(() => queueFacts(node, queue, 'messages_delayed'))
        .toMatchObject({ messages_delayed: bodies.length })
      await api('DELETE', ['queues', '/', queue, 'retry-delays'])
      await expectBodies(node, queue, bodies)
    }),
    ...manifest.undecided.map(async ({ exchange, id, queue, bodies }) => {
      await expectCount(node, queue, 0)
      await publish(node, exchange, '', '', { 'x-transaction-id': id, 'x-transaction-outcome': 'commit' })
      await expectBodies(node, queue, bodies)
    }),
    ...manifest.deduplicated.map(async ({ queue, id }) => {
      await publish(node, '', queue, 'duplicate', { 'x-deduplication-header': id })
      await publish(node, '', queue, MARKER, { 'x-deduplication-header': 'new' })
      await expectBodies(node, queue, [MARKER])
    }),
    ...manifest.shovels.map(async ({ source, destination }) => {
      const { messages } = manifest.queues.find(({ name }) => name === destination)
      await publish(node, '', source, MARKER)
      await expectBodies(node, destination, [...messages.map(({ body }) => body), MARKER])
    }),
  ])
}

export async function expectSavedMessages({ node, manifest }) {
  await Promise.all(
    manifest.saved.map(async ({ queue, type, bodies }) => {
      await withChannelOf(node, '/', (channel) => channel.assertQueue(queue, { arguments: { 'x-queue-type': type } }))
      if (type === 'classic') await expectBodies(node, queue, bodies)
      else expect(bodiesOf(await readStream(node, queue, bodies.length))).toEqual(bodies)
    }),
  )
}
