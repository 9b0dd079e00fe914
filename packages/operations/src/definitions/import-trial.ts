/**
 * Checks an import as a whole, by applying its commands to a copy of the metadata under the rules of the node's
 * configuration. The copy is made only at the first object that changes something, so that the repeated import at
 * every start needs none.
 */

import type { ProposalFilter, ProposeDone, ProposeOutcome, Unavailable } from '@warren/cluster'
import { fail, ITEM_US, ok, type Result, type VhostName } from '@warren/kernel'
import { type Command, type DomainError, type QueueSelection, stripLineBreaks } from '@warren/model'
import { Trial } from '../effects/trial.ts'
import { inSlices } from '../node/activity.ts'
import type { JsonObject } from '../registry/fields.ts'
import { commandsFor } from './commands-for.ts'
import { definitionLabel, isByRabbitmqctl, type Section, sectionOf } from './definition-document.ts'
import type { DefinitionsFile, ImportOptions, ImportPlace } from './definition-fields.ts'
import { addCount, type ImportError, inFile, labelled, type SectionCounts } from './import-error.ts'
import { namedVhosts, type PreparedImport, prepareImport, withMisspelling } from './prepare-import.ts'

interface TrialOptions extends ImportOptions {
  /** Only a dry run needs the events, which take memory. */
  readonly keepsEvents?: boolean
}

const INTERNAL_EXCHANGE_HINT =
  '. rabbitmqctl does not export internal exchanges: declare the exchange first, or export through the HTTP API'

export class ImportTrial {
  /** The objects that the import would create or change. */
  readonly changed: SectionCounts = new Map()
  /** The warnings that the import would report. */
  readonly warnings: string[] = []
  readonly #options: TrialOptions
  readonly #vhosts: Iterable<VhostName> | undefined
  readonly #selects: QueueSelection | undefined
  /** The real node until `#copy` exists. Its `propose` is not called before that. */
  #place: ImportPlace
  #copy: Trial | undefined

  /** `vhosts` are those in which the files have objects. Undefined means that they are not known yet. */
  constructor(place: ImportPlace, options: TrialOptions, vhosts?: Iterable<VhostName>, selects?: QueueSelection) {
    this.#place = place
    this.#options = options
    this.#vhosts = vhosts
    this.#selects = selects
  }

  /** Undefined as long as the import would change nothing. */
  get copy(): Trial | undefined {
    return this.#copy
  }

  /** A file may refer to the objects of those that were added before it. */
  async add(file: DefinitionsFile): Promise<Result<PreparedImport, ImportError>> {
    const prepared = prepareImport(this.#place.app.metadata, file.document, this.#options)
    if (!prepared.ok) return fail({ text: inFile(file, prepared.error) })

    const { sections, options, warnings, misspelling } = prepared.value
    for (const warning of warnings) this.warnings.push(inFile(file, warning))
    const slices = inSlices()
    for (const [section, items] of sections) {
      for (const [index, item] of items.entries()) {
        if (index === 0 || slices.isUsedUp) await slices.next()
        slices.charge(this.#copy === undefined ? ITEM_US.definition : ITEM_US.triedDefinition)
        const outcome = await this.#addItem(section, item, options)
        if (outcome.ok && outcome.value.length === 0) continue
        const label = inFile(file, definitionLabel(section, item, index))
        if (!outcome.ok) {
          const error = labelled(label, outcome.error)
          const hint = mayLackInternalExchange(file.document, error) ? INTERNAL_EXCHANGE_HINT : ''
          return fail({ ...error, text: withMisspelling(error.text, misspelling) + hint })
        }
        for (const warning of outcome.value) this.warnings.push(`${label}: ${warning}`)
      }
    }
    return prepared
  }

  /** Returns the warnings. */
  async #addItem(
    section: Section,
    item: JsonObject,
    options: ImportOptions,
  ): Promise<Result<readonly string[], string | DomainError | Unavailable>> {
    const read = commandsFor(this.#place, section, item, options)
    if (!read.ok) return read
    const { commands, warnings } = read.value
    if (this.#copy === undefined) {
      const { metadata } = this.#place.app
      if (commands.every((command) => metadata.evaluate(command)?.ok === true)) return ok(warnings)
      await this.#openCopy()
      return this.#addItem(section, item, options) // The metadata may have changed while it was copied.
    }

    const { events } = this.#copy
    const eventCount = events.length
    for (const command of commands) {
      const outcome = await this.#place.app.propose(command)
      if (!outcome.ok) return outcome
    }
    if (events.length > eventCount) addCount(this.changed, section, 1)
    if (this.#options.keepsEvents !== true) events.length = 0
    return ok(warnings)
  }

  async #openCopy(): Promise<void> {
    const { node, app } = this.#place
    const rules = app.proposalRules()
    const all = Array.from(app.metadata.vhosts(), ({ name }) => name)
    const copy = rules.countsAllVhosts
      ? await Trial.open(app.metadata, all)
      : await Trial.open(app.metadata, this.#vhosts ?? all, this.#selects)
    const propose = (command: Command): Promise<ProposeOutcome> =>
      new Promise((resolve) => proposeThrough(rules.filters, copy, command, resolve))
    this.#copy = copy
    this.#place = { node, app: { metadata: copy.metadata, propose, proposalRules: () => rules } }
  }
}

export type PreparedFile = DefinitionsFile & PreparedImport

interface TriedImport {
  readonly trial: ImportTrial
  readonly files: readonly PreparedFile[]
}

/** Fails with the error that the import of the files would have. Nothing changes. */
export async function tryImport(
  place: ImportPlace,
  given: readonly DefinitionsFile[],
  options: TrialOptions,
): Promise<Result<TriedImport, ImportError>> {
  const vhosts =
    options.vhost === undefined ? given.flatMap(({ document }) => [...namedVhosts(document)]) : [options.vhost]
  const trial = new ImportTrial(place, options, vhosts, options.keepsEvents === true ? undefined : namedQueues(given))
  const files: PreparedFile[] = []
  for (const file of given) {
    const prepared = await trial.add(file)
    if (!prepared.ok) return prepared
    files.push({ ...file, ...prepared.value })
  }
  const after = trial.copy?.metadata
  const refusal = after && options.refusalOfResult?.(after)
  return refusal === undefined ? ok({ trial, files }) : fail({ text: refusal })
}

/**
 * Only the queues that the files name can make the import fail, although it can affect others. Undefined if a file may
 * set a limit, which counts all queues, or has a queue's former names.
 */
function namedQueues(files: readonly DefinitionsFile[]): QueueSelection | undefined {
  const itemsOf = (section: Section) => files.flatMap(({ document }) => sectionOf(document, section))
  const queues = itemsOf('queues')
  if (itemsOf('parameters').length > 0 || queues.some((item) => 'former' in item)) return undefined
  const given = [...queues.map(({ name }) => name), ...itemsOf('bindings').map(({ destination }) => destination)]
  return new Set(given.filter((name) => typeof name === 'string').map(stripLineBreaks))
}

function mayLackInternalExchange(document: JsonObject, { cause }: ImportError): boolean {
  return isByRabbitmqctl(document) && cause?.kind === 'notFound' && cause.entity === 'exchange'
}

/** A filter may refuse the command, or add others, such as the default users of a new vhost. */
function proposeThrough(filters: readonly ProposalFilter[], copy: Trial, command: Command, done: ProposeDone): void {
  const [filter, ...later] = filters
  if (filter === undefined) {
    void copy.propose(command).then(done)
    return
  }
  filter(command, done, { metadata: copy.metadata, propose: (next, then) => proposeThrough(later, copy, next, then) })
}
