/** Connects shovels and federation links to scripted brokers, in memory and on virtual time. */

import { ManualTime, promisesSettled } from '@warren/fakes'
import { assert, SeededRandom, SILENT_LOG } from '@warren/kernel'
import { vi } from 'vitest'
import type { BrokerAddress } from '../../src/addresses/broker-address.ts'
import type { ByteStream, Dialer, StreamOwner } from '../../src/client/byte-stream.ts'
import { RunConnections } from '../../src/client/run-connections.ts'
import type { LinkParts } from '../../src/shovels/recurring-run.ts'
import { Amqp10Peer, type Amqp10Script } from './amqp10-peer.ts'
import { BasicPeer, type BasicScript } from './basic-peer.ts'

export class PeerNetwork implements Dialer {
  readonly time = new ManualTime({ startMs: 100_000, soonIsTimer: true })
  /** All connections that were ever dialled, oldest first. */
  readonly basic: BasicPeer[] = []
  readonly amqp10: Amqp10Peer[] = []
  readonly script: BasicScript
  readonly amqp10Script: Amqp10Script
  readonly warnings: object[] = []
  /** The bytes of each memory lease that has not been released. */
  readonly leases = new Map<symbol, number>()
  readonly parts: LinkParts = {
    dialer: this,
    timers: this.time,
    clock: this.time,
    random: new SeededRandom(1),
    log: { ...SILENT_LOG, warn: (text, fields) => void this.warnings.push({ text, ...fields }) },
    clusterName: () => 'local',
    memoryOf: () => ({ lease: () => this.#lease(), isFull: () => false }),
  }
  readonly connections = new RunConnections('test', this.parts)

  constructor(script: BasicScript = {}, amqp10Script: Amqp10Script = {}) {
    this.script = { ...script }
    this.amqp10Script = { ...amqp10Script }
  }

  get openCount(): number {
    return [...this.basic, ...this.amqp10].filter(({ socket }) => !socket.isDestroyed).length
  }

  dial(address: BrokerAddress, owner: StreamOwner, protocol?: 'amqp10'): ByteStream {
    assert(this.basic.length + this.amqp10.length < 200, 'the client reconnects in a loop')
    const peer =
      protocol === 'amqp10' ? new Amqp10Peer(owner, this.amqp10Script) : new BasicPeer(address, owner, this.script)
    if (peer instanceof BasicPeer) this.basic.push(peer)
    else this.amqp10.push(peer)
    return peer.socket
  }

  /** The open AMQP 0-9-1 connections to a virtual host, oldest first. */
  openTo(vhost: string): BasicPeer[] {
    return this.basic.filter(({ address, socket }) => address.vhost === vhost && !socket.isDestroyed)
  }

  /** Lets `ms` pass, and completes all exchanges that need no further time. */
  async pass(ms = 0): Promise<void> {
    for (const delayMs of [ms, 0, 0]) await this.time.until(new Promise<void>((wake) => this.time.after(delayMs, wake)))
  }

  /** Waits for work that needs no time to pass. */
  async complete<Value>(work: Promise<Value>): Promise<Value> {
    const tracked = track(work)
    await promisesSettled()
    assert(tracked.state !== 'pending', 'the work is still waiting')
    return work
  }

  #lease() {
    const key = Symbol()
    this.leases.set(key, 0)
    return { resize: (bytes: number) => void this.leases.set(key, bytes), release: () => void this.leases.delete(key) }
  }
}

/** Shows whether a promise has settled, without waiting for it. The state of a rejected one is its error message. */
export function track(promise: Promise<unknown>): { readonly state: string } {
  const tracked = { state: 'pending' }
  promise.then(
    () => {
      tracked.state = 'resolved'
    },
    (error: Error) => {
      tracked.state = error.message
    },
  )
  return tracked
}

/** An open AMQP 1.0 client connection, whose owner records its events. */
export async function connectedAmqp10(script: Amqp10Script = {}, uri = 'amqp://') {
  const network = new PeerNetwork({}, script)
  const connection = await network.complete(network.connections.connectAmqp10([uri]))
  const deliveries: { id: number; isSettled: boolean; payload: string }[] = []
  const owner = { settled: vi.fn(), turnEnded: vi.fn(), drained: vi.fn(), lost: vi.fn() }
  connection.listen({
    ...owner,
    delivered: (id, isSettled, buffer, start, end) =>
      void deliveries.push({ id, isSettled, payload: buffer.toString('latin1', start, end) }),
  })
  return { network, connection, session: connection.session, peer: network.amqp10[0] as Amqp10Peer, owner, deliveries }
}
