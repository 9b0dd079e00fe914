// The clients of all five protocols in the standby drill, and the conditions that the drill waits for.
import assert from 'node:assert/strict'
import type { LedgerState } from '@warren/fakes/ledger'
import { type LocalNode, until } from '../nodes/index.ts'
import { ClientFlow, type FlowMessage } from './client-flow.ts'
import { CLIENTS } from './protocol-clients.ts'
import { standbyCatchesUp } from './standby-status.ts'

/** A deadline for a machine that is very busy. No step is expected to take nearly as long. */
export const WAIT_MS = 60_000
/** A failure names this many messages of each protocol. */
const NAMED_MAX = 10

export type Message = FlowMessage & LedgerState
export type Selector = (message: Message, flow: ClientFlow) => boolean

export class DrillLoad {
  readonly flows: readonly ClientFlow[]
  readonly stream: ClientFlow

  constructor(nodes: readonly LocalNode[]) {
    const { stream, ...others } = CLIENTS
    // Each client begins with another node, so that some use a queue through a node that does not lead it.
    const hostsOf = (index: number) => hostsOfNodes([...nodes.slice(index % nodes.length), ...nodes])
    const flows = Object.entries(others).map(([name, connect], index) => new ClientFlow(name, connect, hostsOf(index)))
    this.stream = new ClientFlow('stream', stream, hostsOf(0))
    this.flows = [...flows, this.stream]
  }

  useNodes(nodes: readonly LocalNode[]): void {
    for (const flow of this.flows) flow.useHosts(hostsOfNodes(nodes))
  }

  select(selector: Selector): readonly Message[] {
    return this.flows.flatMap((flow) => flow.messages().filter((message) => selector(message, flow)))
  }

  /** Selects the messages that are published after this call. */
  fromNow(): Selector {
    const published = new Map(this.flows.map((flow) => [flow, flow.published]))
    return ({ number }, flow) => number > (published.get(flow) ?? 0)
  }

  /** Resolves once each client has had a new message confirmed by one of `nodes`, and has acknowledged it. */
  async isServedBy(nodes: readonly LocalNode[]): Promise<void> {
    const [isNew, hosts] = [this.fromNow(), hostsOfNodes(nodes)]
    const isServed = (flow: ClientFlow): boolean =>
      flow
        .messages()
        .some((each) => isNew(each, flow) && hosts.includes(each.host) && each.isConfirmed && each.isSettled)

    await until('every client is served', () => this.flows.every(isServed), WAIT_MS).catch((cause: unknown) => {
      const stalled = this.flows.filter((flow) => !isServed(flow))
      throw new Error(stalled.map((flow) => `${flow.protocol} is not served: ${flow.lastError}`).join('\n'), { cause })
    })
  }

  /** Waits until the standby site has the acknowledgements of the selected messages, which then must not return. */
  async copyAcknowledgements(primary: readonly LocalNode[], standby: LocalNode, selector: Selector): Promise<void> {
    const acknowledged = this.select((message, flow) => message.isSettled && selector(message, flow))
    await this.isServedBy(primary) // An acknowledgement has no confirm, but the later deliveries depend on it.
    await standbyCatchesUp(standby, WAIT_MS)
    for (const message of acknowledged) message.mustNotReturn = true
  }

  /** Fails unless the consumers acknowledge every selected message that was confirmed. */
  async receives(what: string, selector: Selector): Promise<void> {
    const missingOf = (flow: ClientFlow): readonly number[] =>
      flow
        .messages()
        .flatMap((each) => (each.isConfirmed && !each.isSettled && selector(each, flow) ? [each.number] : []))
    const isComplete = (): boolean => this.flows.every((flow) => missingOf(flow).length === 0)

    await until(what, isComplete, WAIT_MS).catch((cause: unknown) => {
      const lines = this.flows.map((flow) => {
        const missing = missingOf(flow)
        return `${flow.protocol} lacks ${missing.length}: ${missing.slice(0, NAMED_MAX).join(' ')}`
      })
      throw new Error([`missing: ${what}`, ...lines].join('\n'), { cause })
    })
    assert.deepEqual(
      this.flows.flatMap(({ violations }) => violations.slice(0, NAMED_MAX)),
      [],
    )
  }

  async stop(): Promise<void> {
    await Promise.all(this.flows.map((flow) => flow.stop()))
  }
}

function hostsOfNodes(nodes: readonly LocalNode[]): readonly string[] {
  return nodes.map(({ options }) => options.address ?? '')
}
