/** Applies commands to a copy of the metadata, with the code that applies them for real, and records what they change. */
import { fail, ok, type Result, type VhostName } from '@warren/kernel'
import {
  type Command,
  type CommandOk,
  type DomainError,
  disabledFlagOf,
  type Metadata,
  type MetadataEvent,
  type QueueRecord,
  type QueueSelection,
  validateCommand,
} from '@warren/model'
import { nextSlice } from '../node/activity.ts'
import { type DeadLetterRoute, deadLetterRoute } from './dead-letter-route.ts'
import { concernedQueues, staysWithinQueues } from './trial-scope.ts'

/** A policy is applied to this many queues in about a millisecond. */
const SLICE_QUEUES = 256

export class Trial {
  /** The definitions after the commands. Only `vhosts` have their exchanges, queues, bindings and policies. */
  readonly metadata: Metadata
  readonly vhosts: ReadonlySet<VhostName>
  readonly events: MetadataEvent[] = []
  /** The original, if the copy lacks some queues. The commands must then leave the routes of dead letters unchanged. */
  readonly #original: Metadata | undefined
  #last: Promise<unknown> = Promise.resolve()

  private constructor(metadata: Metadata, vhosts: ReadonlySet<VhostName>, original: Metadata | undefined) {
    this.metadata = metadata
    this.vhosts = vhosts
    this.#original = original
  }

  get isPartial(): boolean {
    return this.#original !== undefined
  }

  /** With `selects`, the copy may lack the other queues. */
  static async open(metadata: Metadata, vhosts: Iterable<VhostName>, selects?: QueueSelection): Promise<Trial> {
    const filled = new Set(vhosts)
    const copying = metadata.copyDefinitions(filled, selects)
    for (;;) {
      const step = copying.next()
      if (step.done === true) {
        const lacksQueues = (vhost: VhostName): boolean =>
          step.value.clientQueueCountIn(vhost) !== metadata.clientQueueCountIn(vhost)
        const isPartial = selects !== undefined && filled.values().some(lacksQueues)
        return new Trial(step.value, filled, isPartial ? metadata : undefined)
      }
      await nextSlice()
    }
  }

  /** Where the queue's dead-lettered messages go after the commands. */
  deadLetterRoute(queue: QueueRecord): DeadLetterRoute {
    const route = deadLetterRoute(this.#original ?? this.metadata, queue)
    if (route.kind !== 'certain') return route
    return { ...route, targets: route.targets.map((target) => this.metadata.queueByUid(target.uid) ?? target) }
  }

  /** Stands in for `app.propose`. Concurrent calls are applied in their order. */
  readonly propose = (command: Command): Promise<Result<CommandOk, DomainError>> => {
    const outcome = this.#last.then(() => this.#apply(command))
    this.#last = outcome
    return outcome
  }

  async #apply(given: Command): Promise<Result<CommandOk, DomainError>> {
    const { metadata } = this
    const valid = validateCommand(given)
    if (!valid.ok) return valid
    const flag = disabledFlagOf(valid.value, metadata.featureFlags)
    if (flag !== undefined) return fail({ kind: 'featureFlagDisabled', flag })

    const index = metadata.appliedIndex + 1
    const proposal = { proposer: 'dry run', sequence: index, floor: index - 1, command: valid.value }
    const { outcome, events } = metadata.apply(index, proposal, SLICE_QUEUES)
    for (const event of events) this.events.push(event)
    while (metadata.unfinished !== undefined) {
      await nextSlice()
      for (const event of metadata.applySlice(SLICE_QUEUES)) this.events.push(event)
    }
    return outcome
  }
}

/** Stops at the first refusal. With `only`, the changes of other queues may be missing. */
export async function tryCommands(
  metadata: Metadata,
  commands: readonly Command[],
  only?: QueueSelection,
): Promise<Result<Trial, DomainError>> {
  const vhosts = commands.flatMap((command) => vhostOf(metadata, command) ?? [])
  const trial = await Trial.open(metadata, vhosts, concernedQueues(metadata, commands, only))
  const tried = await applyAll(trial, commands)
  if (!trial.isPartial || !tried.ok || staysWithinQueues(metadata, trial.metadata, trial.events)) return tried
  return applyAll(await Trial.open(metadata, vhosts), commands)
}

async function applyAll(trial: Trial, commands: readonly Command[]): Promise<Result<Trial, DomainError>> {
  for (const command of commands) {
    const outcome = await trial.propose(command)
    if (!outcome.ok) return outcome
  }
  return ok(trial)
}

/** The vhost whose topology the command reads or changes. Permissions and the deletion of a whole vhost need none. */
function vhostOf(metadata: Metadata, command: Command): VhostName | undefined {
  if ('uid' in command && !('vhost' in command)) return metadata.queueByUid(command.uid)?.vhost
  if (command.kind.endsWith('Permissions')) return undefined
  return 'vhost' in command ? (command.vhost as VhostName) : undefined // Only looked up.
}
