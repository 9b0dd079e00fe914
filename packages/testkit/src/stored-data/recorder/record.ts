// Records the fixtures of releases with the programs of those releases, which it extracts from the history:
//
//   node scripts/bootstrap.js packages/testkit/src/stored-data/recorder/record.ts [FIXTURE...]
//
// Without a name, it records the fixtures that are missing. A new kind of stored data gets a row in `SUBJECTS`.
import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { brotliDecompressSync } from 'node:zlib'
import { freePort, LocalNode, localNodes, nodeNumber } from '../../nodes/index.ts'
import { packFolder } from '../data-archive.ts'
import { callApi } from '../fixture-clients.ts'
import { BEFORE_RELEASES, FIXTURE_FILES, FIXTURE_NODES, FIXTURES, type Fixture } from '../fixtures.ts'
import { extractRelease } from '../released-version.ts'
import { FIRST_RELEASE } from '../releases.ts'
import { recordAccess, recordExchanges, recordParameters } from './definition-subjects.ts'
import {
  declareCommitQueues,
  declareWaitingQueue,
  recordPreparedCommit,
  recordSavedMessages,
  recordWaitingPublishes,
} from './failure-subjects.ts'
import { recordChangeHistory } from './history-subject.ts'
import { recordMqtt, recordStream, recordStreamShovel, recordSuperStream } from './protocol-subjects.ts'
import * as queues from './queue-subjects.ts'
import { type FeatureFlagRow, numbered, Recording } from './recording.ts'

/** A subject is recorded if the cluster has enabled its feature flag. */
type Subject = readonly [record: (recording: Recording) => Promise<void>, flag?: string]

const SUBJECTS: readonly Subject[] = [
  [recordAccess],
  [recordParameters],
  [recordExchanges],
  [queues.recordClassicQueues],
  [queues.recordSharedMessages],
  [queues.recordReplicatedQueues],
  [queues.recordDeadLetters],
  [queues.recordDeliveryCounts, 'quorum_queue'],
  [queues.recordDroppedMessages, 'dropped_retention'],
  [queues.recordRetryDelays, 'delayed_retry'],
  [queues.recordDeduplicationIds, 'deduplication_exchange'],
  [queues.recordDelayedMessages, 'delayed_exchange'],
  [queues.recordDeliveryTimes, 'warren_0.6.0'],
  [queues.recordUndecidedTransaction, 'transactional_exchange'],
  [queues.recordRenamedQueue, 'changed_queues'],
  [queues.recordShovel, 'shovels'],
  [recordStream, 'streams'],
  [recordSuperStream, 'streams'],
  [recordMqtt, 'mqtt_sessions'],
  [declareCommitQueues, 'atomic_commits'],
]
/** A backup has no pauses, positions of shovels or history of changes. The last subject kills a node. */
const SUBJECTS_AFTER_BACKUP: readonly Subject[] = [
  [queues.recordPausedQueue, 'queue_maintenance'],
  [recordStreamShovel, 'shovel_progress'],
  [recordChangeHistory, 'warren_0.8.0'],
  [awaitSyncs],
  [recordPreparedCommit, 'atomic_commits'],
]

/**
 * The nodes of an opened fixture dial the recorded ports until they have found each other's new ones. Tests take their
 * ports from 10000 upwards, so these belong to no other test.
 */
const FIRST_CLUSTER_PORT = 9700
const FOUNDING_MS = 60_000
/** By default an MQTT session expires after a day. */
const MQTT_CONFIG = 'mqtt.max_session_expiry_interval_seconds = infinity\n'

async function record(fixture: Fixture): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'warren-recording-'))
  const output = join(folder, 'fixture')
  mkdirSync(output)
  const httpPort = await freePort()
  const nodes = await nodesOf(fixture, folder, httpPort)
  try {
    const first = nodeNumber(nodes, 1)
    if (fixture.founder !== undefined) await foundCluster(first, fixture.founder)
    for (const node of nodes) node.start()
    for (const node of nodes) await node.ready()
    // The first request loads the HTTP API, which stalls the node long enough for its peers to declare it down.
    const flags = (await callApi(httpPort, 'GET', ['feature-flags'])) as readonly FeatureFlagRow[]
    for (const node of nodes.slice(1)) await node.join(first)

    const recording = new Recording(nodes, httpPort, flags)
    await recording.policy('ha-all', '^ha\\.', { 'ha-mode': 'all', 'ha-sync-mode': 'automatic' })
    // The losing nodes get a snapshot, so the other subjects come later. The variant with disabled flags has no partition,
    // and thus replays its whole history.
    if (fixture.founder === undefined) await recordSavedMessages(recording)
    await recordSubjects(recording, SUBJECTS)
    if (fixture.founder === undefined && recording.has('online_backup')) await recordBackup(recording, output)
    // Waiting publishes reach the disk at an orderly stop, and do not need the flag of their release to be enabled.
    const hasWaitingPublishes = fixture.founder !== undefined && recording.knows('warren_0.8.0')
    if (hasWaitingPublishes) await declareWaitingQueue(recording)
    await recordSubjects(recording, SUBJECTS_AFTER_BACKUP)
    if (hasWaitingPublishes) await recordWaitingPublishes(recording)

    // One variant of each release ends with a crash, and the other with an orderly stop.
    await Promise.all(nodes.map((node) => (fixture.founder === undefined ? node.kill() : node.stop())))
    for (const node of nodes) renameSync(node.options.folder, join(output, node.name))
    writeFileSync(join(output, FIXTURE_FILES.manifest), JSON.stringify(recording.manifest))
    const archive = packFolder(output)
    if (brotliDecompressSync(archive).includes(folder)) throw new Error(`the data contains the path ${folder}`)
    writeFileSync(fixture.file, archive)
    console.log(`${fixture.name}: ${archive.length} bytes`)
  } catch (error) {
    for (const node of nodes) console.error(`${node.name}:\n${node.logTail()}`)
    throw error
  } finally {
    await Promise.all(nodes.map((node) => node.kill()))
    rmSync(folder, { recursive: true, force: true })
  }
}

async function recordSubjects(recording: Recording, subjects: readonly Subject[]): Promise<void> {
  for (const [recordSubject, flag] of subjects) {
    if (flag === undefined || recording.has(flag)) await recordSubject(recording)
  }
}

async function nodesOf(fixture: Fixture, folder: string, httpPort: number): Promise<LocalNode[]> {
  const hasProtocols = fixture.release !== FIRST_RELEASE
  const configFile = join(folder, 'warren.conf')
  writeFileSync(configFile, hasProtocols ? MQTT_CONFIG : '')
  writeFileSync(join(folder, 'cookie'), randomUUID(), { mode: 0o600 })

  const programs = extractRelease(fixture.release.commit)
  const firstPort = FIRST_CLUSTER_PORT + FIXTURE_NODES * FIXTURES.indexOf(fixture)
  const nodes = await localNodes(FIXTURE_NODES, folder, [], hasProtocols ? ['mqtt', 'stream'] : [])
  return nodes.map(({ options }, index) => {
    const flags = ['--config', configFile, ...(index === 0 ? ['--http-port', String(httpPort)] : [])]
    return new LocalNode({ ...options, programs, flags, clusterPort: firstPort + index })
  })
}

/** Starts an earlier version once on the node's directory. The oldest one lacks some of the flags of `LocalNode`. */
async function foundCluster({ options }: LocalNode, commit: string): Promise<void> {
  const args = [
    ...['--name', options.name, '--data-dir', options.folder, '--cookie-file', options.cookieFile],
    ...['--amqp-port', String(options.amqpPort), '--cluster-port', String(options.clusterPort), '--http-port', '0'],
    ...(commit === BEFORE_RELEASES ? [] : ['--metrics-port', 'none']),
  ]
  const env = { ...process.env, TMPDIR: join(options.folder, '..') }
  const founder = spawn(process.execPath, [extractRelease(commit).server, ...args], { env, timeout: FOUNDING_MS })
  let log = ''
  for (const output of [founder.stdout, founder.stderr]) {
    output.on('data', (chunk: Buffer) => {
      log += chunk.toString()
      if (log.includes('application started') && !founder.killed) founder.kill()
    })
  }
  await once(founder, 'close')
  if (!log.includes('application started')) throw new Error(`${commit} did not start:\n${log}`)
}

async function recordBackup(recording: Recording, output: string): Promise<void> {
  await recording.node(1).mustCtl('backup', join(output, FIXTURE_FILES.backup))
  const manifest = { ...recording.manifest, saved: [] }
  writeFileSync(join(output, FIXTURE_FILES.backupManifest), JSON.stringify(manifest))
}

/** An acknowledgement has no confirm. A confirm from a queue on all nodes shows that the earlier ones are on disk. */
async function awaitSyncs(recording: Recording): Promise<void> {
  const messages = numbered('ha.last', 1)
  await recording.declare('ha.last')
  await recording.awaitReplicas('ha.last', FIXTURE_NODES)
  await recording.publish(messages)
  recording.expect('ha.last', messages)
}

const names = process.argv.slice(2)
const unknown = names.find((name) => !FIXTURES.some((fixture) => fixture.name === name))
if (unknown !== undefined) throw new Error(`${unknown} is not a fixture. Add its release to releases.ts first.`)
for (const fixture of FIXTURES) {
  if (names.length === 0 ? !existsSync(fixture.file) : names.includes(fixture.name)) await record(fixture)
}
