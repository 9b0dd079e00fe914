/** Faults that make shovels, federation links or a migration lose or change messages. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const FAILING_SOURCE = 'test/conformance/links/failing-source.test.ts'
const AMQP10 = 'test/conformance/links/amqp10-links.test.ts'
const STREAM = 'packages/server/src/links/shovel-stream.test.ts'
const WORKLOAD = 'packages/shovel/src/shovels/stream-workload.test.ts'
const CONNECTION = 'packages/shovel/src/client/client-connection.test.ts'
const BACKLOG = 'packages/shovel/src/backlog'
const BACKLOG_TEST = 'packages/shovel/src/shovels/backlog.test.ts'
const IMPORTED_LINKS = 'packages/operations/src/definitions/imported-links'
const MIGRATED_LINKS = 'test/conformance/links/migration-links.test.ts'
const INSPECTION = 'packages/shovel/src/amqp10/inspecting-source.test.ts'

export const LINK_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('links', `${IMPORTED_LINKS}.ts`, `${IMPORTED_LINKS}.test.ts`, {
    'link-is-stored-before-its-suspension': [
      "[suspendCommand(setting, 'import'), setting]",
      "[setting, suspendCommand(setting, 'import')]",
      'SUSPEND-1',
    ],
    'import-stops-a-running-link': [' && isNew(context, setting)', '', 'SUSPEND-3'],
    'older-node-runs-a-suspended-link': [
      "!hasCapability(metadata.featureFlags, 'suspendedLinks')",
      'false',
      'SUSPEND-4',
    ],
  }),
  ...faultsIn('links', 'packages/model/src/apply/parameter.ts', 'packages/model/src/schema/link-suspension.test.ts', {
    'suspension-outlives-its-link': ['if (suspension !== undefined)', 'if (false)', 'SUSPEND-2'],
  }),
  ...faultsIn('links', `${BACKLOG}/shovel-backlog.ts`, BACKLOG_TEST, {
    'clusters-share-a-backlog': ['identity.name, id, ', 'identity.name, ', 'SHOVEL-18'],
  }),
  ...faultsIn('links', `${BACKLOG}/backlog-queue.ts`, BACKLOG_TEST, {
    'refusal-deletes-a-backlog': ['ready > 0 || consumers > 0', 'consumers > 0', 'SHOVEL-20'],
  }),
  ...faultsIn('links', `${BACKLOG}/backlog-removals.ts`, BACKLOG_TEST, {
    'any-change-deletes-the-backlog': ['?.queue === backlog.queue', '?.queue === null', 'SHOVEL-17'],
    'copy-deletes-the-original-backlog': ['isCopy && backlog', 'false && backlog', 'SHOVEL-21'],
  }),
  ...faultsIn('links', 'packages/shovel/src/carrying/recovery.ts', FAILING_SOURCE, {
    'reconnects-with-full-prefetch': ['recovery.isSingleMessage ? 1 : prefetch', 'prefetch', 'RECONNECT-1'],
    'rejoins-a-stream-at-its-end': [
      'this.#nextOffset = streamOffset + 1',
      'this.#nextOffset = undefined',
      'RECONNECT-4',
    ],
  }),
  ...faultsIn('links', 'packages/shovel/src/carrying/stream-cursor.ts', STREAM, {
    'position-passes-unsettled-messages': ['this.#offsets.size > 0 ?', 'false ?', 'SHOVEL-8'],
  }),
  ...faultsIn('links', 'packages/shovel/src/shovels/shovel-run.ts', STREAM, {
    'stream-starts-at-its-configured-offset': ['this.#mayBeStream ? position : undefined', 'undefined', 'SHOVEL-9'],
  }),
  ...faultsIn('links', 'packages/shovel/src/shovels/shovel-run.ts', STREAM, {
    'keeps-the-offset-of-a-deleted-stream': ['>= (position.offset ?? 0)', '>= 0', 'SHOVEL-10'],
    'keeps-the-offset-of-a-refilled-stream': ['hash === sample.hash', 'hash >= 0', 'SHOVEL-13'],
  }),
  ...faultsIn('links', 'packages/model/src/merge/shovel-positions.ts', WORKLOAD, {
    'merges-a-shovel-before-its-position': ['[...position, definition]', '[definition, ...position]'],
  }),
  ...faultsIn('links', 'packages/shovel/src/shovels/shovel-progress.ts', WORKLOAD, {
    'keeps-the-offset-of-a-losing-side': ['history.includes(place)', 'true', 'SHOVEL-11'],
  }),
  ...faultsIn('links', 'packages/shovel/src/shovels/shovel-run.ts', WORKLOAD, {
    'runs-before-its-start-is-stored': ['= await this.#owner.ensureStored(this.progress)', '= true', 'SHOVEL-12'],
    'retries-without-storing-its-start': ['!(await this.#owner.ensureStored(this.progress))', 'false', 'SHOVEL-12'],
  }),
  ...faultsIn('links', 'packages/shovel/src/shovels/shovel-run.ts', STREAM, {
    'ignores-a-merged-position': ['this.#owner.stored().stream ?? start', 'start', 'SHOVEL-11'],
  }),
  ...faultsIn('links', 'packages/shovel/src/amqp10/amqp10-destination.ts', AMQP10, {
    'takes-any-outcome-for-a-confirm': ['outcome === Code.accepted', 'outcome !== Code.received', 'SHOVEL-2'],
  }),
  ...faultsIn('links', 'packages/shovel/src/amqp10/inspecting-source.ts', INSPECTION, {
    'replaces-a-message-by-its-body': [' || !convertsTo(sections, address, properties)', '', 'INSPECT-5'],
  }),
  ...faultsIn('links', 'packages/shovel/src/carrying/carrier.ts', CONNECTION, {
    'skips-an-oversized-stream-message': ['mayBeStream === true &&', 'false &&', 'SHOVEL-6'],
    'keeps-its-memory-charge': ['    this.#lease.release()\n', '', 'SHOVEL-3'],
  }),
  ...faultsIn('links', 'packages/migration/src/verifying/carried-sums.ts', AMQP10, {
    'forgets-stored-losses': ['{ vanished: count }', '{ vanished: 0 * count }'],
  }),
  ...faultsIn('links', 'packages/migration/src/migrate.ts', MIGRATED_LINKS, {
    'starts-no-copy-of-a-local-link': ["runsOn === 'both') ?? []", "runsOn === 'here') ?? []", 'RELINK-1'],
  }),
  ...faultsIn('links', 'packages/migration/src/links/link-handover.ts', MIGRATED_LINKS, {
    'hands-over-without-a-copy': ['startLinks(place, target, [link])', 'startLinks(place, target, [])', 'RELINK-2'],
    'deletes-the-backlog-of-an-upstream': ['await drain(handover, link)', 'await null', 'RELINK-3'],
  }),
  ...faultsIn('links', 'packages/migration/src/carrying/downstream-bindings.ts', MIGRATED_LINKS, {
    'starves-a-downstream-broker': ['...ofLink.map(', '...ofLink.slice(0, 0).map(', 'RELINK-4'],
  }),
  ...faultsIn('links', 'packages/migration/src/hand-over-links.ts', MIGRATED_LINKS, {
    'vouches-for-an-early-downstream-link': ['!hasBacklog : isDrained', '!hasBacklog : true', 'RELINK-5'],
  }),
  ...faultsIn('links', 'packages/migration/src/verify-migration.ts', AMQP10, {
    'ignores-vanished-messages': ['sum.vanished - polled(sum)', '0 * sum.vanished', 'VERIFY-3'],
  }),
  {
    name: 'links/ignores-the-returns-of-a-quorum-queue',
    rules: ['INSPECT-4'],
    file: 'packages/shovel/src/amqp10/inspecting-source.ts',
    original: 'return rotation.isActive || (deliveryLimit',
    faulty: 'return false && (deliveryLimit',
    test: 'packages/shovel/src/amqp10/inspecting-source.test.ts',
  },
  {
    name: 'links/moves-a-message-that-was-not-inspected',
    rules: ['INSPECT-2'],
    file: 'packages/shovel/src/amqp10/inspecting-source.ts',
    original: 'found === undefined && this.#batchesWithoutProgress < BATCHES_WITHOUT_PROGRESS_MAX',
    faulty: 'false',
    test: 'packages/shovel/src/amqp10/inspecting-source.test.ts',
  },
  {
    name: 'links/fetched-message-overtakes-an-inspected-one',
    rules: ['INSPECT-1'],
    file: 'packages/shovel/src/amqp10/inspecting-source.ts',
    original: 'this.#reportUpTo(at)',
    faulty: 'this.#batch.unshift(...this.#batch.splice(at, 1))',
    test: 'packages/shovel/src/amqp10/inspecting-source.test.ts',
  },
  {
    name: 'links/reconnects-before-the-last-confirm',
    rules: ['RECONNECT-2'],
    file: 'packages/shovel/src/carrying/carrier.ts',
    original: 'if (singleMessage === undefined) this.#end(',
    faulty: 'if (true) this.#end(',
    test: 'packages/shovel/src/carrying/carrier.test.ts',
  },
  {
    name: 'links/verification-ignores-a-missing-sample',
    rules: ['VERIFY-2'],
    file: 'packages/migration/src/verifying/find-bodies.ts',
    original: 'left.length === 0 || !(await isUntouched(place, record))',
    faulty: 'true',
    test: 'packages/migration/src/verifying/find-bodies.test.ts',
  },
]
