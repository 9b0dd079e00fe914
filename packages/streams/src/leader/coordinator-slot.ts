/** Starts a stream's coordinator at its leader when it is first needed, and passes it the messages of the nodes. */

import type { CoordinatorHost, StreamCoordinator } from '@warren/broker'
import type { NodeId } from '@warren/kernel'
import type { StreamNetwork } from '../protocol/stream-network.ts'
import type { ChunkIntake } from './chunk-intake.ts'
import type { StreamLeader } from './stream-leader.ts'

export type CreateCoordinator = (host: CoordinatorHost) => StreamCoordinator

export class CoordinatorSlot {
  readonly #start: () => void
  #coordinator: StreamCoordinator | undefined = undefined
  /** Defined while the coordinator waits for the leader's log to be committed. */
  #backlog: ((coordinator: StreamCoordinator) => void)[] | undefined = undefined

  constructor(
    leader: StreamLeader,
    intake: ChunkIntake,
    network: StreamNetwork,
    create: CreateCoordinator | undefined,
  ) {
    this.#start = () => {
      intake.whenCommitted(() => {
        const coordinator = create?.(hostOf(leader, intake, network))
        const backlog = this.#backlog ?? []
        this.#coordinator = coordinator
        this.#backlog = undefined
        if (coordinator !== undefined) for (const action of backlog) action(coordinator)
      })
    }
  }

  /** Does nothing if the coordinator has been started. */
  start(): void {
    if (this.#coordinator !== undefined || this.#backlog !== undefined) return
    this.#backlog = []
    this.#start()
  }

  received(from: NodeId, message: unknown): void {
    this.start()
    this.#pass((coordinator) => coordinator.received(from, message))
  }

  disconnected(node: NodeId): void {
    this.#pass((coordinator) => coordinator.disconnected(node))
  }

  /** A member that has not reported yet does not count. It continues at the first message if its group is dropped. */
  hasMembers(group: string): boolean {
    return this.#coordinator?.hasMembers(group) === true
  }

  close(): void {
    this.#coordinator?.close()
    this.#coordinator = undefined
  }

  #pass(action: (coordinator: StreamCoordinator) => void): void {
    if (this.#coordinator === undefined) this.#backlog?.push(action)
    else action(this.#coordinator)
  }
}

function hostOf(leader: StreamLeader, intake: ChunkIntake, network: StreamNetwork): CoordinatorHost {
  return {
    get record() {
      return leader.record
    },
    get tracking() {
      return intake.tracking
    },
    offset: (name) => intake.offset(name),
    state: (name) => intake.state(name),
    get firstOffset() {
      return leader.log.firstOffset
    },
    get committed() {
      return leader.replica.committed
    },
    track(entries, committed) {
      intake.track(entries)
      intake.whenCommitted(() => {
        leader.preparedParts.committed(entries)
        committed?.()
      })
    },
    admitName: (user) => intake.admitNames(1, user),
    send: (to, message) => network.send(to, leader, { kind: 'fromCoordinator', message }),
  }
}
