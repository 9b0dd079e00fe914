/**
 * The operator's drill. Under confirmed load, it causes five incidents. Each must raise its alerts and no unrelated
 * ones, and the commands of the runbook must clear them. No confirmed message may be lost.
 */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { open } from '../clients/index.ts'
import { type LocalNode, until } from '../nodes/index.ts'
import { ZoneLoad } from '../zones/index.ts'
import { type DrillSite, OUTBOX, QUEUES, withSite } from './drill-site.ts'

const RUNBOOK = join(import.meta.dirname, '../../../docs/alerts.md')
/** Each client publishes to each queue this often. */
const PACE_MS = 25
const ALERT_MS = 180_000
/** A leader may exclude the node with the full disk as slow, for a probation of 30 s, or 60 s after a relapse (LATE-4). */
const READMISSION_MS = 90_000
/** The alert needs about 30 s at this rate, and the disk alarm about 80 s. */
const FILL_BYTES_PER_SECOND = 4 * 1024 * 1024
/** Above the ten dead-lettered messages from which a queue counts as growing. */
const ORDER_COUNT = 20
/** The metric covers an unscaled minute, so one stall on a busy machine would fire this alert. */
const UNSCALED = 'BrokerEventLoopStalled'

interface Incident {
  readonly title: string
  /** Alerts that the incident may raise if it lasts long enough, besides those that it must raise. */
  readonly sideEffects: readonly string[]
  run(drill: Drill): Promise<void>
}

const INCIDENTS: readonly Incident[] = [
  { title: 'a queue discards messages', sideEffects: [], run: overflowQueue },
  { title: 'a dead-letter queue grows', sideEffects: [], run: rejectOrders },
  { title: 'a node is killed and replaced', sideEffects: [], run: replaceNode },
  {
    title: "a shovel's destination stops",
    sideEffects: ['BrokerQueueAbandoned', 'BrokerMessagesWait'], // The shovel is the only consumer of its source.
    run: stopDestination,
  },
  {
    title: 'a disk fills up',
    // A node with a full disk cannot confirm, and the shovel's source is blocked with it.
    sideEffects: ['BrokerDiskLow', 'BrokerQueueAtRisk', 'BrokerReplicasMissing'],
    run: fillDisk,
  },
]

/** Rejects at the first violation. */
export function runDrill(log: (line: string) => void): Promise<{ confirmed: number; seconds: number }> {
  const startMs = Date.now()
  const seconds = (): number => Math.round((Date.now() - startMs) / 1000)
  return withSite(async (site) => {
    const { first, second, victim, spare, destination, prometheus, folder } = site
    const load = new ZoneLoad([first, second, victim], QUEUES, PACE_MS)
    // The spare has the victim's address, and would drop these messages as unroutable until it has joined.
    const exports = new ZoneLoad([first, second], [OUTBOX], PACE_MS)
    const drill = new Drill(site, (line) => log(`${String(seconds()).padStart(4)} s  ${line}`))
    const awaitService = (): Promise<void> => {
      const sinceMs = performance.now()
      return until('every queue confirms and delivers', () => load.notServing([first, second], sinceMs).length === 0)
    }
    try {
      await awaitService()
      await victim.mustCtl('backup', join(folder, 'backup'))
      assert.deepEqual(await drill.unexpected(startMs, []), [], 'a healthy cluster fires no alert')
      for (const incident of INCIDENTS) {
        await drill.play(incident)
        await awaitService()
      }
      const backups = await prometheus.query('rabbitmq_cluster_last_backup_timestamp_seconds > 0')
      assert.equal(backups.length, 3, 'every node reports the backup that the lost node took')
      const hasNoFinding = async (): Promise<boolean> => {
        assert.deepEqual((await first.control('attention', []))?.rows, [])
        return true
      }
      await until('no finding is left', hasNoFinding, READMISSION_MS)
    } finally {
      load.stop()
      exports.stop()
    }
    assert.deepEqual(await load.drain(spare), [], 'no confirmed message is lost')
    assert.deepEqual(await exports.drain(destination), [], 'the shovel has moved every confirmed message')
    const confirmed = [...load.ledger.values(), ...exports.ledger.values()].filter((one) => one.isConfirmed).length
    return { confirmed, seconds: seconds() }
  })
}

async function overflowQueue(drill: Drill): Promise<void> {
  const { first, second } = drill.site
  const connection = await open(second.uri)
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue('latest', { maxLength: 1 })
  for (const messageId of ['dropped', 'kept']) channel.sendToQueue('latest', Buffer.from('price'), { messageId })
  await channel.waitForConfirms()
  await channel.consume('latest', () => {}, { noAck: true }) // The queue would otherwise also count as abandoned.

  const alert = 'BrokerQueueDiscarding'
  await drill.raises(alert)
  assert.match(await drill.follow(alert, first, 'list_findings'), /\/: latest\t/)
  assert.match(await drill.follow(alert, first, 'find_message', '--message-id', 'dropped'), /\tdropped\tlatest\t/)
  // The finding lasts for five unscaled minutes after the last drop, so only a mute clears it in time.
  await drill.follow(alert, first, 'mute_finding messages_discarded', 'latest')
  await drill.clears(alert)
  await channel.deleteQueue('latest')
  await connection.close()
}

async function rejectOrders(drill: Drill): Promise<void> {
  const { first, second } = drill.site
  const connection = await open(second.uri)
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue('failed-orders')
  await channel.assertQueue('orders', { deadLetterExchange: '', deadLetterRoutingKey: 'failed-orders' })
  let isFixed = false
  let processedCount = 0
  await channel.consume('orders', (order) => {
    if (order === null) return
    if (isFixed) {
      channel.ack(order)
      processedCount += 1
    } else channel.reject(order, false)
  })
  for (let i = 0; i < ORDER_COUNT; i += 1) channel.sendToQueue('orders', Buffer.from('order'), { persistent: true })
  await channel.waitForConfirms()

  const alert = 'BrokerDeadLettersGrowing'
  await drill.raises(alert)
  assert.match(await drill.follow(alert, first, 'list_findings'), /\/: failed-orders\t/)
  assert.match(await drill.follow(alert, first, 'list_messages', 'failed-orders', 'properties'), /rejected/)
  isFixed = true
  await drill.follow(alert, first, 'redrive', 'failed-orders')
  await drill.clears(alert)
  await until('every order is processed', () => processedCount === ORDER_COUNT)
  await connection.close()
}

async function replaceNode(drill: Drill): Promise<void> {
  const { first, victim, spare } = drill.site
  await victim.kill()
  await drill.raises('BrokerNodeDown', 'BrokerNodeUnreachable', 'BrokerQueueDown', 'BrokerQueueAtRisk')
  await drill.follow('BrokerNodeDown', first, 'forget_cluster_node', victim.name)
  await drill.clears('BrokerNodeUnreachable', 'BrokerQueueDown')
  await drill.raises('BrokerQueueAtRisk') // Two nodes are left.
  spare.start()
  await spare.ready()
  await drill.follow('BrokerNodeDown', spare, 'join_cluster', `${first.name}:${first.options.clusterPort}`)
  await drill.clears('BrokerNodeDown')
  await drill.raises('BrokerReplicasMissing', 'BrokerQueueAtRisk')
  const findings = await first.mustCtl('list_findings')
  const groups = QUEUES.filter(({ name }) => name !== 'mirrored') // A mirror is synchronised automatically.
  for (const { name } of groups) assert.match(findings, new RegExp(`/: ${name}\t.*"ctl rebalance all --repair"`))
  await drill.follow('BrokerReplicasMissing', first, 'rebalance all --repair')
}

async function stopDestination(drill: Drill): Promise<void> {
  const { first, destination } = drill.site
  await destination.stop()
  await drill.raises('BrokerShovelDown')
  assert.match(await drill.follow('BrokerShovelDown', first, 'shovel_status'), /terminated/)
  destination.start()
  await destination.ready()
}

async function fillDisk(drill: Drill): Promise<void> {
  const { first, second, disk, prometheus } = drill.site
  const filling = setInterval(() => disk.fill(FILL_BYTES_PER_SECOND / 4), 250)
  await drill.raises('BrokerDiskFillingUp').finally(() => clearInterval(filling))
  assert(!(await prometheus.firing()).includes('BrokerPublishersBlocked'), 'the warning comes before the alarm')
  disk.fill()
  await drill.raises('BrokerPublishersBlocked')
  assert.match(await drill.follow('BrokerPublishersBlocked', second, 'alarms'), new RegExp(first.name))
  await sleep(3000) // The node runs into the full disk.
  disk.free()
}

class Drill {
  readonly site: DrillSite
  readonly #log: (line: string) => void
  readonly #raised = new Set<string>()

  constructor(site: DrillSite, log: (line: string) => void) {
    this.site = site
    this.#log = log
  }

  async play({ title, sideEffects, run }: Incident): Promise<void> {
    this.#log(`== ${title}`)
    const sinceMs = Date.now()
    this.#raised.clear()
    await run(this)
    await this.#until('no alert fires', (firing) => firing.every((name) => name === UNSCALED))
    assert.deepEqual(await this.unexpected(sinceMs, [...this.#raised, ...sideEffects]), [], 'no unrelated alert fires')
  }

  async unexpected(sinceMs: number, expected: readonly string[]): Promise<readonly string[]> {
    return (await this.site.prometheus.firing(sinceMs)).filter((name) => name !== UNSCALED && !expected.includes(name))
  }

  raises(...alerts: readonly string[]): Promise<void> {
    for (const name of alerts) this.#raised.add(name)
    return this.#until(`firing: ${alerts.join(', ')}`, (firing) => alerts.every((name) => firing.includes(name)))
  }

  clears(...alerts: readonly string[]): Promise<void> {
    return this.#until(`cleared: ${alerts.join(', ')}`, (firing) => !alerts.some((name) => firing.includes(name)))
  }

  /** Runs a command that the alert's runbook entry must contain. Resolves to its output. */
  async follow(alert: string, node: LocalNode, command: string, ...args: readonly string[]): Promise<string> {
    const entries = readFileSync(RUNBOOK, 'utf8').split(/^### /m)
    const entry = entries.find((text) => text.startsWith(`${alert}\n`))
    assert(entry?.includes(`\`ctl ${command}`), `the runbook entry of ${alert} has ctl ${command}`)
    this.#log(`${node.name}: ctl ${[command, ...args].join(' ')}`)
    return await node.mustCtl(...command.split(' '), ...args)
  }

  async #until(what: string, holds: (firing: readonly string[]) => boolean): Promise<void> {
    const deadlineMs = performance.now() + ALERT_MS
    for (;;) {
      const firing = await this.site.prometheus.firing()
      if (holds(firing)) return this.#log(what)
      if (performance.now() > deadlineMs) {
        const findings = (await this.site.first.ctl('list_findings')).stdout
        throw new Error(`not within ${ALERT_MS} ms: ${what}. Firing: ${firing.join(', ') || 'none'}\n${findings}`)
      }
      await sleep(250)
    }
  }
}
