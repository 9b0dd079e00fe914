// Kills a node with SIGKILL under confirmed load. After each restart the confirmed messages must be present and in
// order, and the acknowledged messages must be gone.

import { RestartLedger } from '@warren/fakes/ledger'
import { ConfirmedLoad, drain, open } from '../clients/index.ts'
import type { LocalNode } from '../nodes/index.ts'

/** Each kill follows more than this many confirms, however slow the machine is. */
const CONFIRMS_PER_ROUND = 10

interface KillTotals {
  readonly kills: number
  readonly confirmed: number
  readonly nacked: number
}

interface KillOptions {
  readonly queue: string
  readonly kills: number
  /** The node that holds the queue and is killed. */
  readonly victim: LocalNode
  /** Publishing goes through this node: the victim, or another one that forwards. */
  readonly publishTo: LocalNode
  /** Uniform in [0, 1). */
  readonly random: () => number
  readonly onRound?: (round: number) => void
}

/** Runs `kills` rounds and throws on the first violation. */
export async function killRounds(options: KillOptions): Promise<KillTotals> {
  const { queue, victim, publishTo } = options
  const setup = await open(victim.uri)
  await (await setup.createChannel()).assertQueue(queue, { durable: true })
  await setup.close()
  const load = new ConfirmedLoad(queue)
  const ledger = new RestartLedger(queue)
  for (let round = 1; round <= options.kills; round += 1) {
    await load.start(publishTo.uri)
    await load.flows(CONFIRMS_PER_ROUND)
    await new Promise((wake) => setTimeout(wake, 30 + options.random() * 300))
    await victim.kill()
    await load.stop()
    victim.start()
    await victim.ready()
    const owedCount = [...load.confirmed].filter((number) => !ledger.gone.has(number)).length
    const ackCount = Math.floor(owedCount * options.random())
    const { numbers } = await drain(victim.uri, queue, ackCount)
    try {
      ledger.check(numbers, load.confirmed)
    } catch (error) {
      throw new Error(`round ${round}: ${String(error)}`, { cause: error })
    }
    for (const number of numbers.slice(0, ackCount)) ledger.gone.add(number)
    options.onRound?.(round)
  }
  return {
    kills: options.kills,
    confirmed: load.confirmed.size,
    nacked: load.nacked.size,
  }
}
