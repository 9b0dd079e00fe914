// What a node does when it meets a peer, or data, from before the previous release (VERSIONS-2, REQUIRED-1).
import { createHash } from 'node:crypto'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { VERSION } from '@warren/config'
import { PREVIOUS_RELEASE } from '@warren/model'
import { withChannel } from '@warren/testkit/embedded'
import { freePortRange, LocalNode, localNodes, until } from '@warren/testkit/nodes'
import { commitOf, extractRelease, hasReleasedCommit, RELEASES } from '@warren/testkit/stored-data'
import { connect } from 'amqplib'
import { describe, expect, onTestFinished, test } from 'vitest'

const TOO_OLD = RELEASES[RELEASES.findIndex(({ version }) => version === PREVIOUS_RELEASE) - 1]
const WAIT_MS = 120_000
const TYPES = ['classic', 'quorum', 'stream']
const BOTH_WAYS = new RegExp(
  `runs a release before ${PREVIOUS_RELEASE} and node \\S+ runs Warren ${VERSION}.*upgrade all nodes to ${PREVIOUS_RELEASE} first.*or stop all nodes`,
)

/** Each machine in three versions, which share its data directory. */
async function machines(count, optionsOf = async () => ({})) {
  const folder = mkdtempSync(join(tmpdir(), 'warren-old-releases-'))
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  const all = []
  for (const [at, { options }] of (await localNodes(count, folder)).entries())
    all.push({ ...options, ...(await optionsOf(at)) })
  const [old, previous, current] = [TOO_OLD.commit, commitOf(PREVIOUS_RELEASE), undefined].map((commit) =>
    all.map((options) => new LocalNode({ ...options, programs: commit && extractRelease(commit) })),
  )
  onTestFinished(async () => {
    await kill(...old, ...previous, ...current)
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
  })
  return { old, previous, current }
}

async function start(...nodes) {
  for (const node of nodes) node.start()
  await Promise.all(nodes.map((node) => node.ready(WAIT_MS)))
}

const kill = (...nodes) => Promise.all(nodes.map((node) => node.kill()))
const logOf = (node) => readFileSync(node.logFile, 'utf8')
const logs = (node, text) => expect.poll(() => logOf(node), { timeout: WAIT_MS }).toMatch(text)

/** Forms a cluster, with one message in a queue of each type. */
async function form([seed, ...others], ramNode) {
  await start(seed, ...others)
  for (const node of others) await node.join(seed, node === ramNode ? { ram: true } : {})
  await withChannel({ url: seed.uri }, async (channel) => {
    for (const type of TYPES) {
      await channel.assertQueue(type, { arguments: { 'x-queue-type': type } })
      channel.sendToQueue(type, Buffer.from(type), { persistent: true })
    }
    await channel.waitForConfirms()
  })
}

/** Acknowledges nothing, so the messages stay. */
function expectMessages(node) {
  return withChannel({ url: node.uri }, async (channel) => {
    const found = []
    await channel.prefetch(10)
    for (const type of TYPES) {
      const options = { arguments: type === 'stream' ? { 'x-stream-offset': 'first' } : {} }
      await channel.consume(type, ({ content }) => found.push(String(content)), options)
    }
    await expect.poll(() => found.toSorted(), { timeout: WAIT_MS }).toEqual(TYPES)
  })
}

async function disabledFlags(node) {
  const flags = JSON.parse(await node.mustCtl('list_feature_flags', '--formatter', 'json'))
  return flags.filter(({ state }) => state !== 'enabled').map(({ name }) => name)
}

/** The identity and the logs. The lock and the reserved disk space are not data. */
function storedData({ options: { folder } }) {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
  const paths = files.filter((file) => file.parentPath !== folder || file.name === 'node.json')
  const hashOf = (path) => createHash('md5').update(readFileSync(path)).digest('hex')
  return paths.map(({ parentPath, name }) => `${join(parentPath, name)} ${hashOf(join(parentPath, name))}`)
}

describe.skipIf(!hasReleasedCommit(TOO_OLD.commit))(`a cluster of ${TOO_OLD.version}`, { timeout: 600_000 }, () => {
  test('VERSIONS-2: refuses a rolling upgrade and a join, and upgrades by a full stop', async () => {
    const { old, current } = await machines(4)
    await form(old.slice(0, 3))

    expect(await old[2].stop()).toBe(0)
    const before = storedData(old[2])
    current[2].start()
    expect(await current[2].exited()).toBe(69)
    expect(current[2].logTail(1)).toMatch(BOTH_WAYS)
    expect(storedData(old[2])).toEqual(before)
    await start(old[2])
    await expectMessages(old[2])

    // VERSIONS-1. A join is refused in both directions, and the new node continues.
    const addressOf = ({ name, options }) => `${name}:${options.clusterPort}`
    await start(current[3])
    expect((await current[3].ctl('join_cluster', addressOf(old[0]))).stderr).toMatch(BOTH_WAYS)
    await old[2].mustCtl('stop_app')
    await current[3].mustCtl('start_app')
    expect((await old[2].ctl('join_cluster', addressOf(current[3]))).stderr).toMatch(BOTH_WAYS)
    await current[3].mustCtl('check_running')
    await current[3].kill()

    for (const node of [old[2], old[1], old[0]]) expect(await node.stop()).toBe(0)
    await start(...current.slice(0, 3))
    await expectMessages(current[1])
    expect(await disabledFlags(current[0])).toEqual([])
    await current[0].mustCtl('enable_feature_flag', 'quorum_queue')
  })

  test('REQUIRED-2: after a full stop, waits for every member until it is forgotten', async () => {
    const { old, current } = await machines(3)
    await form(old)
    await kill(...old)

    for (const node of current.slice(0, 2)) node.start()
    const advice = new RegExp(`Start ${old[2].name} with this release.*forget_cluster_node.*downgrade is impossible`)
    for (const node of current.slice(0, 2)) await logs(node, advice)
    expect((await current[0].ctl('list_queues')).stderr).toMatch(advice)
    await expect(connect(current[0].uri)).rejects.toThrow('ECONNREFUSED')

    // VERSIONS-1. The member returns with its old release, and the others keep waiting.
    old[2].start()
    await logs(current[0], BOTH_WAYS)
    await logs(old[2], BOTH_WAYS)
    await old[2].kill()

    // As always after a crash, the member counts as running until the leader has declared it down.
    const forget = async () => (await current[1].ctl('forget_cluster_node', old[2].name)).exitCode === 0
    await until('the member is forgotten', forget, WAIT_MS)
    await Promise.all(current.slice(0, 2).map((node) => node.ready(WAIT_MS)))
    await expectMessages(current[1])
  })

  test('REQUIRED-1: beside the previous release, serves only after enable_feature_flag', async () => {
    const { old, previous, current } = await machines(3)
    await form(old)
    await kill(...old)
    await start(...previous)

    expect(await previous[2].stop()).toBe(0)
    current[2].start()
    await logs(current[2], `Run 'ctl enable_feature_flag all' on ${previous[0].name}`)
    await expect(connect(current[2].uri)).rejects.toThrow('ECONNREFUSED')
    await expectMessages(previous[1])

    await previous[0].mustCtl('enable_feature_flag', 'all')
    await current[2].ready(WAIT_MS)
    await expectMessages(current[2])
  })

  test('as a single node that has run the previous release, enables only the flags of that release', async () => {
    const { old, previous, current } = await machines(1)
    await form(old)
    for (const [from, to] of [
      [old, previous],
      [previous, current],
    ]) {
      expect(await from[0].stop()).toBe(0)
      await start(...to)
    }
    await expectMessages(current[0])
    expect(await disabledFlags(current[0])).not.toContain(`warren_${PREVIOUS_RELEASE}`)

    expect(await current[0].stop()).toBe(0)
    await start(...previous)
    await expectMessages(previous[0])
  })

  test('upgrades with a node group, a ram node and a standby member', {
    skip: process.platform !== 'linux',
  }, async () => {
    const { old, current } = await machines(3, async (at) => ({
      site: at === 2 ? 'west' : 'east',
      ...(at === 0 && { nodesPerMachine: 2, clusterPort: await freePortRange(2) }),
    }))
    await form(old, old[1])
    await kill(...old)
    await until('the additional node has ended', async () => (await old[0].ctl('ping')).exitCode !== 0, WAIT_MS)

    for (const node of current.slice(0, 2)) node.start()
    await logs(current[0], `Start ${old[2].name} with this release`)
    await start(...current)
    await expectMessages(current[1])
    expect(await disabledFlags(current[2])).toEqual([])
  })
})
