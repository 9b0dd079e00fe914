// Measures a backlog that nobody consumes: two durable queues on one fanout exchange, with small persistent messages, on
// one node. The script fills them, kills the node and drains them. A copy of the killed node's data is then started again,
// to purge one queue and delete the other. Costs and stalls are CPU time of the node's main thread, so that other load on
// the machine matters little. The exit code is 1 if a message is lost or a target is missed.
import { cpSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { mainThreadMs, residentMib, runPerf, startCluster, until } from '@warren/testkit/nodes'
import { type Channel, connect } from 'amqplib'
import { readFlags, wholeNumber } from '../command-line.ts'
import { longest, StallWatch } from './scale/stall-watch.ts'

const EXCHANGE = 'amq.fanout'
const QUEUES = ['forgotten-1', 'forgotten-2'] as const
const MILLION = 1_000_000
/** The targets: the cost of the last million as a multiple of that of the first, and the longest stall. */
const COST_RATIO_MAX = 2
const STALL_CPU_MS_MAX = 250
/** The limit for any one wait. */
const WAIT_MS_MAX = 3_600_000
/** An alarm that lasts this long does not end with the next garbage collection. */
const LASTING_ALARM_SECONDS = 20
/** An empty log keeps its newest segment, the next one and two spares. */
const SEGMENTS_KEPT = 4

const USAGE = `Usage: npm run bench -- forgotten [--millions N] [--size BYTES] [--memory MIB]
Fills two queues with N million messages each (2 to 1,000, default 50) of 16 bytes, unless --size is given. A million
take about 250 MB of disk space, including the copy.
--memory: the node assumes that the machine has so much memory, and the queues are filled until it blocks the publisher`

const flags = readFlags(USAGE, {
  millions: { type: 'string', default: '50' },
  size: { type: 'string', default: '16' },
  memory: { type: 'string' },
})
const millions = wholeNumber(flags.millions, { min: 2, max: 1_000, usage: USAGE })
wholeNumber(flags.size, { min: 1, max: MILLION, usage: USAGE })
const memoryMib =
  flags.memory === undefined ? undefined : wholeNumber(flags.memory, { min: 256, max: MILLION, usage: USAGE })

const config = join(mkdtempSync(join(tmpdir(), 'warren-forgotten-')), 'warren.conf')
writeFileSync(config, memoryMib === undefined ? '' : `total_memory_available_override_value = ${memoryMib}MiB\n`)
const cluster = await startCluster(1, { joined: false, flags: ['--config', config] })
const node = cluster.node(1)
const watch = new StallWatch(cluster.nodes, console.log)
process.once('exit', () => {
  node.signal('SIGKILL')
  for (const file of [config, node.logFile]) rmSync(dirname(file), { recursive: true, force: true, maxRetries: 5 })
})
// An interrupted run must not leave gigabytes behind.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1))
try {
  await measure()
} finally {
  await watch.stop()
  await cluster.close()
}

async function measure(): Promise<void> {
  await withChannel(async (channel) => {
    for (const queue of QUEUES) await channel.bindQueue((await channel.assertQueue(queue)).queue, EXCHANGE, '')
  })
  const confirmed = memoryMib === undefined ? await fill() : await fillUntilAlarm()
  const [stored = 0] = await watch.phase('list the queues', readyCounts)
  console.log(`  ${stored} messages in each queue; ${memoryUse()}`)

  const { folder } = node.options
  await node.kill()
  cpSync(folder, `${folder}.copy`, { recursive: true })
  const recovered = await restart(confirmed)
  const delivered = await watch.phase('drain', () => drain(recovered))
  check(`delivered ${delivered} of 2 x ${recovered}`, delivered === QUEUES.length * recovered)
  const left = await readyCounts()
  check(
    `${left.join(' and ')} messages are left`,
    left.every((count) => count === 0),
  )
  await until('the end of the alarm', async () => !(await hasAlarm()), WAIT_MS_MAX)

  await node.kill()
  rmSync(folder, { recursive: true })
  renameSync(`${folder}.copy`, folder)
  await restart(confirmed)
  await remove(recovered)

  const { cpuMs } = longest(watch.reports.flatMap(({ stalls }) => stalls))
  check(`the longest stall took ${cpuMs} ms of CPU time`, cpuMs <= STALL_CPU_MS_MAX)
}

/** Returns the number of confirmed messages. */
async function fill(): Promise<number> {
  // Otherwise the first million would include the compiler's work, and make the last look cheap.
  await publish(MILLION / 4).done
  await withChannel((channel) => Promise.all(QUEUES.map((queue) => channel.purgeQueue(queue))))

  let confirmed = 0
  const costMs = await watch.phase('fill', async () => {
    const each: number[] = []
    for (let million = 1; million <= millions; million += 1) {
      const startMs = mainThreadMs(node.processId)
      confirmed += (await publish(MILLION).done).totals.confirmed
      each.push(Math.round(mainThreadMs(node.processId) - startMs))
      if (million % 10 === 0) console.log(`  ${million} million; CPU ms for each: ${each.slice(-10).join(' ')}`)
    }
    return each
  })
  const [firstMs = 0, lastMs = 0] = [costMs[0], costMs.at(-1)]
  check(`CPU time: ${firstMs} ms for the first million, ${lastMs} ms for the last`, lastMs <= COST_RATIO_MAX * firstMs)
  return confirmed
}

/** Returns the number of confirmed messages. */
function fillUntilAlarm(): Promise<number> {
  return watch.phase('fill until the alarm', async () => {
    const run = publish(millions * MILLION)
    let hasEnded = false
    const done = run.done.finally(() => {
      hasEnded = true
    })
    for (let seconds = 0; seconds < LASTING_ALARM_SECONDS && !hasEnded; await sleep(1000))
      seconds = (await hasAlarm()) ? seconds + 1 : 0
    check('the memory alarm has blocked the publisher', !hasEnded)
    run.stop()
    return (await done).totals.confirmed
  })
}

function publish(messages: number): ReturnType<typeof runPerf> {
  const load = ['--exchange', EXCHANGE, '--size', flags.size, '--persistent']
  return runPerf([...onQueues(), ...load, '--consumers', '0', '--confirm', '5000', '--messages', String(messages)])
}

/** Returns the number of deliveries. */
async function drain(messages: number): Promise<number> {
  const startMs = mainThreadMs(node.processId)
  const load = ['--publishers', '0', '--consumers', '2', '--prefetch', '5000', '--multiple-ack', '500']
  const { delivered } = (await runPerf([...onQueues(), ...load, '--messages', String(QUEUES.length * messages)]).done)
    .totals
  const microseconds = ((mainThreadMs(node.processId) - startMs) * 1000) / delivered
  console.log(`  ${microseconds.toFixed(1)} µs of CPU time for each delivery; ${memoryUse()}`)
  return delivered
}

/** Starts the killed node, and returns the number of messages in each queue. */
function restart(confirmed: number): Promise<number> {
  return watch.phase('start, until both queues deliver', async () => {
    node.start()
    await node.ready(WAIT_MS_MAX)
    const counts = await readyCounts() // Monitoring asks while the queues are still loading.
    for (const queue of QUEUES) await withChannel((channel) => channel.get(queue))

    const [recovered = 0] = counts
    const isComplete = counts.every((count) => count === recovered && count >= confirmed)
    check(`recovered ${counts.join(' and ')} of ${confirmed} confirmed messages`, isComplete)
    console.log(`  ${(mainThreadMs(node.processId) / 1000).toFixed(1)} s of CPU time; ${memoryUse()}`)
    if (memoryMib !== undefined) check(`the start fits into ${memoryMib} MiB`, peakMib() <= memoryMib)
    return recovered
  })
}

async function remove(messages: number): Promise<void> {
  const purged = await watch.phase('purge one queue', () => withChannel((channel) => channel.purgeQueue(QUEUES[0])))
  check(`purged ${purged.messageCount}`, purged.messageCount === messages)
  await watch.phase('delete the other, until its disk space is free', async () => {
    const deleted = await withChannel((channel) => channel.deleteQueue(QUEUES[1]))
    check(`deleted ${deleted.messageCount}`, deleted.messageCount === messages)
    await until('the removal of the segments', () => segmentCount() <= SEGMENTS_KEPT, WAIT_MS_MAX)
  })
}

function onQueues(): readonly string[] {
  return ['--uri', node.uri, '--queue', 'forgotten', '--queues', '2', '--no-declare', '--no-delete']
}

/** Also asks for the column that is counted on request, as the HTTP API does. */
async function readyCounts(): Promise<readonly number[]> {
  const answer = await node.list('list_queues', ['messages_ready', 'messages_persistent'], WAIT_MS_MAX)
  if (answer?.rows.length !== QUEUES.length) throw new Error(`list_queues failed:\n${node.logTail()}`)
  return answer.rows.map((row) => Number(Reflect.get(Object(row), 'messages_ready')))
}

async function hasAlarm(): Promise<boolean> {
  const status = await node.control('status', [], WAIT_MS_MAX)
  return JSON.stringify(Reflect.get(Object(status?.value), 'alarms')).includes('memory')
}

async function withChannel<Value>(use: (channel: Channel) => Promise<Value>): Promise<Value> {
  const connection = await connect(`${node.uri}?heartbeat=0`)
  try {
    return await use(await connection.createChannel())
  } finally {
    await connection.close()
  }
}

function segmentCount(): number {
  return readdirSync(join(node.options.folder, 'messages')).filter((name) => name.endsWith('.segment')).length
}

function peakMib(): number {
  return Number(/VmHWM:\s+(\d+) kB/.exec(readFileSync(`/proc/${node.processId}/status`, 'latin1'))?.[1]) / 1024
}

function memoryUse(): string {
  return `${Math.round(residentMib(node.processId ?? 0))} MiB resident, at most ${Math.round(peakMib())} MiB`
}

function check(text: string, isMet: boolean): void {
  console.log(`${isMet ? 'ok    ' : 'MISSED'} ${text}`)
  if (!isMet) process.exitCode = 1
}
