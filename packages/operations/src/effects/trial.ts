/** Applies commands to a copy of the metadata, with the code that applies them for real, and records what they change. */
import { fail, ok, type Result, type VhostName } from '@warren/kernel'
import {
  type Command,
  type CommandOk,
  type DomainError,
  disabledFlagOf,
  type Metadata,
  type MetadataEvent,
  type QueueSelection,
  validateCommand,
} from '@warren/model'
import { nextSlice } from '../node/activity.ts'
import { concernedQueues, staysWithinQueues } from './trial-scope.ts'

/** A policy is applied to this many queues in about a millisecond. */
const SLICE_QUEUES = 256

export class Trial {
  /** The definitions after the commands. Only `vhosts` have their exchanges, queues, bindings and policies. */
  readonly metadata: Metadata
  readonly vhosts: ReadonlySet<VhostName>
  readonly events: MetadataEvent[] = []
  #last: Promise<unknown> = Promise.resolve()

  private constructor(metadata: Metadata, vhosts: ReadonlySet<VhostName>) {
    this.metadata = metadata
    this.vhosts = vhosts
  }

  /** With `selects`, the copy may lack the other queues. */
  static async open(metadata: Metadata, vhosts: Iterable<VhostName>, selects?: QueueSelection): Promise<Trial> {
    const filled = new Set(vhosts)
    const copying = metadata.copyDefinitions(filled, selects)
    for (;;) {
      const step = copying.next()
      if (step.done === true) return new Trial(step.value, filled)
      await nextSlice()
    }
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
  const queuesOf = (state: Metadata) => vhosts.flatMap((vhost) => [...state.queues(vhost)])
  const selects = concernedQueues(metadata, commands, only)
  const trial = await Trial.open(metadata, vhosts, selects)
  const countIn = (state: Metadata) => vhosts.reduce((sum, vhost) => sum + state.clientQueueCountIn(vhost), 0)
  const isWhole = selects === undefined || countIn(trial.metadata) === countIn(metadata)
  const tried = await applyAll(trial, commands)
  if (isWhole || !tried.ok || staysWithinQueues(metadata, queuesOf(trial.metadata), trial.events)) return tried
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
