// A cluster of 0.5.1 stops at Raft index 2^32. This version starts on its data (decision 0081).
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { open } from '@warren/testkit/clients'
import { LocalNode, localNodes, until } from '@warren/testkit/nodes'
import { ageRaftLog, commitOf, extractRelease, hasReleasedCommit, releaseFolder } from '@warren/testkit/stored-data'
import { expect, onTestFinished, test } from 'vitest'

const COMMIT = commitOf('0.5.1')
const WAIT_MS = 120_000
const TYPES = ['classic', 'quorum', 'stream']
/** Enough for the cluster to form and to store its messages. */
const CHANGES_LEFT = 150

async function start(...nodes) {
  for (const node of nodes) node.start()
  await Promise.all(nodes.map((node) => node.ready(WAIT_MS)))
}

async function withChannel(node, use) {
  const connection = await open(node.uri)
  const channel = await connection.createConfirmChannel()
  return use(channel.on('error', () => {})).finally(() => connection.close().catch(() => {}))
}

/** Publishes `body` to one queue of each type. */
function publish(node, prefix, body) {
  return withChannel(node, async (channel) => {
    for (const type of TYPES) {
      await channel.assertQueue(`${prefix} ${type}`, { arguments: { 'x-queue-type': type } })
      channel.sendToQueue(`${prefix} ${type}`, Buffer.from(body), { persistent: true })
    }
    await channel.waitForConfirms()
  })
}

/** Acknowledges nothing, so the messages stay. */
function expectMessages(node, prefix, bodies) {
  return withChannel(node, async (channel) => {
    await channel.prefetch(100)
    for (const type of TYPES) {
      const found = []
      await channel.consume(`${prefix} ${type}`, ({ content }) => found.push(String(content)), {
        arguments: type === 'stream' ? { 'x-stream-offset': 'first' } : {},
      })
      await expect.poll(() => found, { timeout: WAIT_MS, message: `${prefix} ${type}` }).toEqual(bodies)
    }
  })
}

test('a cluster of 0.5.1 that has stopped at Raft index 2^32 starts again with its messages', {
  timeout: 600_000,
}, async (context) => {
  context.skip(!hasReleasedCommit(COMMIT), `this clone lacks the released commit ${COMMIT}: run git fetch --unshallow`)
  const folder = mkdtempSync(join(tmpdir(), 'warren-raft-index-'))
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  const nodes = await localNodes(3, folder)
  const released = nodes.map(({ options }) => new LocalNode({ ...options, programs: extractRelease(COMMIT) }))
  onTestFinished(async () => {
    await Promise.all([...released, ...nodes].map((node) => node.kill()))
    rmSync(folder, { recursive: true, force: true })
  })

  const [seed, ...joining] = released
  await start(seed)
  await seed.stop()
  ageRaftLog(seed.options.folder, 2 ** 32 - CHANGES_LEFT, releaseFolder(COMMIT))
  await start(...released)
  for (const node of joining) await node.join(seed)
  await publish(seed, 'old', 'before')

  const declaring = withChannel(seed, async (channel) => {
    for (let count = 0; count <= CHANGES_LEFT; count += 1) await channel.assertQueue(`filler ${count}`)
  })
  await expect(declaring).rejects.toThrow()
  await until('a majority has stopped', () => released.filter((node) => node.isRunning).length < 2, WAIT_MS)
  await Promise.all(released.map((node) => node.kill()))
  const failed = released.filter(({ logFile }) =>
    readFileSync(logFile, 'utf8').includes('a Raft index fits a queue uid'),
  )
  expect(failed.length, 'nodes that failed the assertion').toBeGreaterThanOrEqual(2)

  await start(...nodes)
  await expectMessages(nodes[1], 'old', ['before'])
  await publish(nodes[2], 'old', 'after')
  await publish(nodes[2], 'new', 'after')

  await Promise.all(nodes.map((node) => node.kill()))
  await start(...nodes)
  await expectMessages(nodes[1], 'old', ['before', 'after'])
  await expectMessages(nodes[1], 'new', ['after'])
})
