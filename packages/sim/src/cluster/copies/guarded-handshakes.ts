/**
 * Runs the product's `ProcessGuard` in every handshake of the control lanes, and checks its decisions.
 *
 * SIM-COPY-1 No node accepts a copy while the original answers it, is connected to it, or is frozen after they have met.
 * SIM-COPY-2 No node takes an original for a copy, however it restarts.
 */
import { type DuplicateRefusal, type Peer, type ProbeProcess, type ProbeResult, ProcessGuard } from '@warren/cluster'
import { type NodeId, SILENT_LOG } from '@warren/kernel'
import type { ControlFabric, Handshakes, SimControlLanes } from '../../network/control-fabric.ts'
import type { SimProcess } from '../../process/sim-process.ts'

/** The timeouts of real dials and probes. */
const DIAL_MS = 5_000
const ANSWER_MS = 2_000
const POLL_MS = 20

interface Guarded {
  readonly guard: ProcessGuard
  /** The peers that this node has dialled with success, and whose port has not refused a connection since. */
  readonly met: Set<NodeId>
  /** The peers whose last probe has given this node no sign of a process. */
  readonly missed: Set<NodeId>
}

export class GuardedHandshakes implements Handshakes {
  /** Called in a copy's process. Without a refusal, a node has accepted the copy in the original's absence. */
  onCopy: (copy: SimProcess, refusal: DuplicateRefusal | undefined) => void = () => {}
  readonly #fabric: ControlFabric
  readonly #guarded = new WeakMap<SimControlLanes, Guarded>()

  constructor(fabric: ControlFabric) {
    this.#fabric = fabric
  }

  begin(...[dialer, target, asId, done]: Parameters<Handshakes['begin']>): void {
    const { process, isCopy } = dialer.identity
    let isOver = false
    const isWaiting = (): boolean => !isOver && dialer.isAlive
    const finish: typeof done = (error) => {
      if (!isWaiting()) return
      isOver = true
      if (isCopy === true && error?.kind !== 'timeout') this.onCopy(process, error)
      if (!dialer.isAlive) return
      if (error === undefined && asId === undefined) {
        const { guard, met } = this.#of(dialer)
        if (guard.admitDialled(target.self) === 'wait') return done({ kind: 'timeout' })
        met.add(target.identity.id)
      }
      done(error)
    }

    const peer = { ...dialer.self, id: asId ?? dialer.identity.id }
    target.identity.process.run(() => {
      if (!isWaiting()) return
      this.#of(target).guard.admit({ peer, source: process.name, isWaiting }, (refusal) => {
        this.#check(dialer, target, refusal)
        process.run(() => finish(refusal))
      })
    })

    // The end of the target's process resets the connection.
    const { world } = this.#fabric
    const deadlineMs = world.nowMs + DIAL_MS
    const watch = (): void => {
      if (!target.isAlive || world.nowMs >= deadlineMs) finish({ kind: 'timeout' })
      else if (isWaiting()) process.afterTrue(POLL_MS, watch)
    }
    watch()
  }

  dialFailed(dialer: SimControlLanes, peer: Peer, isRefused: boolean): void {
    const { guard, met } = this.#of(dialer)
    const isListening =
      this.#fabric.at(peer) !== undefined && !this.#fabric.network.isRefusing(dialer.identity.process.name, peer.host)
    if (!isRefused) guard.dialFailed(peer.id, 'failed')
    else guard.dialFailed(peer.id, isListening ? 'stopped' : 'exited')
    if (isRefused && !isListening) met.delete(peer.id)
  }

  probeFrom(process: SimProcess): ProbeProcess {
    const { world, network } = this.#fabric
    return (address, connectMs, done) => {
      const [from, to] = [process.name, address.host]
      const deadlineMs = world.nowMs + ANSWER_MS
      const awaitAnswer = (): void => {
        const target = this.#fabric.at(address)
        if (target?.identity.id !== address.id || network.isRefusing(from, to)) done({ kind: 'absent' })
        else if (!target.identity.process.isStopped) done({ kind: 'answered', peer: target.self })
        else if (world.nowMs >= deadlineMs) done({ kind: 'stalled' })
        else process.afterTrue(POLL_MS, awaitAnswer)
      }
      if (network.isCut(from, to) || network.isCut(to, from)) process.after(connectMs, () => done({ kind: 'absent' }))
      else process.afterTrue(3 * (network.delayMs() + network.distanceMs(from, to)), awaitAnswer)
    }
  }

  #check(dialer: SimControlLanes, target: SimControlLanes, refusal: DuplicateRefusal | undefined): void {
    const { world } = this.#fabric
    const { id, isCopy = false } = dialer.identity
    const judge = target.identity.id
    if (!isCopy && refusal?.isCertain === true) world.fail(`SIM-COPY-2: ${judge} refuses ${id}: ${refusal.text}`)
    if (!isCopy || refusal !== undefined || target.addressOf(id) === undefined) return
    if (!this.#of(target).missed.has(id)) world.fail(`SIM-COPY-1: ${judge} accepts a copy of ${id} beside the original`)
  }

  #of(lanes: SimControlLanes): Guarded {
    const known = this.#guarded.get(lanes)
    if (known !== undefined) return known
    const { process } = lanes.identity
    const [met, missed] = [new Set<NodeId>(), new Set<NodeId>()]
    const record = (id: NodeId, { kind }: ProbeResult): void => {
      if (kind === 'answered' || lanes.isConnected(id) || (kind === 'stalled' && met.has(id))) missed.delete(id)
      else missed.add(id)
    }
    const guard = new ProcessGuard({
      clock: process,
      log: SILENT_LOG,
      probe: (address, connectMs, done) =>
        this.probeFrom(process)(address, connectMs, (result) => {
          record(address.id, result)
          done(result)
        }),
      self: () => lanes.self,
      addressOf: (id) => lanes.addressOf(id),
      isConnected: (id) => lanes.isConnected(id),
      disconnect: (id) => lanes.disconnect(id),
    })
    const guarded = { guard, met, missed }
    this.#guarded.set(lanes, guarded)
    return guarded
  }
}
