// Upgrades a standby site of the previous release that has kept messages, node by node, and then its primary site.
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { LocalNode, localNodes, until } from '@warren/testkit/nodes'
import { extractRelease, hasReleasedCommit, LAST_RELEASE } from '@warren/testkit/stored-data'
import { connect } from 'amqplib'
import { expect, onTestFinished, test } from 'vitest'

const COMMIT = LAST_RELEASE.commit
const QUORUM = { 'x-queue-type': 'quorum' }
/** The second node of the old site leads `second`, and its first node the others. */
const TYPES = {
  first: QUORUM,
  second: QUORUM,
  limited: { 'x-max-length': 100 },
  quorum: QUORUM,
  stream: { 'x-queue-type': 'stream', 'x-stream-compaction-key': 'key' },
}
const QUEUES = Object.keys(TYPES)
const WAIT_MS = 120_000
const bodies = (...prefixes) => prefixes.flatMap((prefix) => [1, 2, 3].map((number) => `${prefix} ${number}`))

async function withChannel(node, use) {
  const connection = await connect(node.uri)
  return use(await connection.createConfirmChannel()).finally(() => connection.close())
}

function publish(node, prefix) {
  return withChannel(node, (channel) => {
    for (const queue of QUEUES) {
      for (const key of bodies(prefix))
        channel.sendToQueue(queue, Buffer.from(key), { persistent: true, headers: { key } })
    }
    return channel.waitForConfirms()
  })
}

function readUpTo(node, queue, last) {
  return withChannel(node, async (channel) => {
    const found = []
    await channel.prefetch(100)
    await channel.consume(queue, ({ content }) => found.push(String(content)), {
      arguments: queue === 'stream' ? { 'x-stream-offset': 'first' } : {},
    })
    await until(`${queue} delivers its last message`, () => found.includes(last), WAIT_MS)
    return found
  })
}

const json = async (node, ...words) => JSON.parse(await node.mustCtl(...words, '--formatter', 'json'))

function caughtUp(node) {
  const now = Date.now()
  return until(
    'the standby has every message',
    async () => (await json(node, 'standby_status')).confirmed_before > now,
    WAIT_MS,
  )
}

function areKept(node, queues) {
  const listed = async () =>
    (await json(node, 'list_kept_messages')).map(({ queue, messages, state }) => `${queue} ${messages} ${state}`)
  return expect.poll(listed, { timeout: WAIT_MS }).toEqual(queues.toSorted().map((queue) => `${queue} 3 kept`))
}

function savedFiles(nodes) {
  const folders = nodes.flatMap(({ options }) =>
    ['kept-aside', 'kept-aside-streams'].map((name) => join(options.folder, name)),
  )
  return folders.flatMap((folder) => readdirSync(folder)).filter((name) => /\.(messages|chunks)$/.test(name))
}

async function start(...nodes) {
  for (const node of nodes) node.start()
  await Promise.all(nodes.map((node) => node.ready(WAIT_MS)))
}

/** The west is promoted without the messages `kept`, and the east returns as its standby site. */
async function loseEast([first, second, west]) {
  await start(first, second, west)
  for (const node of [second, west]) await node.join(first)
  for (const queue of QUEUES) {
    await withChannel(queue === 'second' ? second : first, (channel) =>
      channel.assertQueue(queue, { arguments: TYPES[queue] }),
    )
  }
  await publish(first, 'copied')
  await caughtUp(first)

  await west.kill()
  await publish(first, 'kept')
  await Promise.all([first.kill(), second.kill()])
  await start(west)
  await west.mustCtl('promote_standby', '--force')
  await publish(west, 'newer')
  await start(first, second)
  await caughtUp(west)
  await areKept(west, QUEUES)
}

test.skipIf(!hasReleasedCommit(COMMIT))(
  'a standby site and the kept messages of the previous release are upgraded intact',
  { timeout: 600_000 },
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'warren-standby-upgrade-'))
    writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
    const current = await localNodes(3, folder, undefined, undefined, undefined, (number) =>
      number < 3 ? 'east' : 'west',
    )
    const released = current.map(({ options }) => new LocalNode({ ...options, programs: extractRelease(COMMIT) }))
    const [first, second, west] = current
    onTestFinished(async () => {
      await Promise.all([...released, ...current].map((node) => node.kill()))
      rmSync(folder, { recursive: true, force: true })
    })
    const upgrade = async (at) => {
      await released[at].kill()
      await start(current[at])
      await caughtUp(first)
    }
    await loseEast(released)

    // Each version is the former leader of one of these queues, and a former mirror of the other.
    await upgrade(0)
    await areKept(first, QUEUES)
    const filesBefore = savedFiles([first, second]).length
    for (const queue of ['first', 'second']) await first.mustCtl('republish_kept_messages', '--queue', queue, '--wait')
    await until(
      'both versions delete their copies',
      () => savedFiles([first, second]).length === filesBefore - 4,
      WAIT_MS,
    )

    await upgrade(1)
    await upgrade(2)
    await west.mustCtl('enable_feature_flag', 'all')
    await areKept(west, ['limited', 'quorum', 'stream'])
    expect(await west.mustCtl('republish_kept_messages', '--all', '--dry-run')).toContain('Nothing would be lost')
    await west.mustCtl('republish_kept_messages', '--all', '--wait')
    await until('all copies are deleted', () => savedFiles([first, second]).length === 0, WAIT_MS)
    expect(await west.mustCtl('list_kept_messages'), 'an empty list').toMatch(/\nvhost\tqueue\t.*reason\n?$/)

    // The messages are read from the replicas that the previous release began.
    await publish(west, 'last')
    await caughtUp(west)
    await west.kill()
    await until('the east is promoted', () => first.mustCtl('promote_standby', '--force').then(() => true), WAIT_MS)
    for (const queue of QUEUES)
      expect(await readUpTo(first, queue, 'last 3'), queue).toEqual(bodies('copied', 'newer', 'kept', 'last'))
  },
)
