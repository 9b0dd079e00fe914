/** Faults that each make a run of messages differ from the same messages one by one. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const AREA = 'runs'
const TEST = 'test/sim/runs.test.ts'
const SCRIPTED = 'packages/amqp/src/channel/publishing/runs.test.ts'
const LOCAL = 'packages/broker/src/queues/leader'
const PUBLISHING = 'packages/session/src/publishing'

export const RUN_FAULTS: readonly PlantedFault[] = [
  ...faultsIn(AREA, `${PUBLISHING}/publish-run-reader.ts`, TEST, {
    'mixed-persistence': ['next.isPersistent === first.isPersistent', 'true', 'PUBLISHRUN-2'],
    'mixed-priorities': ['next.headPriority === first.headPriority', 'true', 'PUBLISHRUN-2'],
    'mixed-ttls': ['isSameShortString(source, first.expirationStart, next.expirationStart)', 'true', 'PUBLISHRUN-2'],
    'foreign-user-id': ['isSameShortString(source, first.userIdStart, next.userIdStart)', 'true', 'PUBLISHRUN-2'],
    'too-large': ['sizeError(this.#scope.broker, next.bodyBytes) === undefined', 'true', 'PUBLISHRUN-2'],
    'special-headers-are-ignored': ['!needsExamination(next, source, undefined)', 'true', 'PUBLISHRUN-2'],
    'never-forms': ['return tap.isOn || isLimited ? undefined : this', 'return undefined'],
  }),
  ...faultsIn(AREA, `${PUBLISHING}/publisher.ts`, TEST, {
    'passes-an-alarm': [
      'if (this.#scope.host.holdsPublishes()) {',
      'if (following === undefined && this.#scope.host.holdsPublishes()) {',
      'PUBLISHRUN-1',
    ],
    'counts-as-one-publish': ['this.published += message.runLength - 1', ''],
  }),
  ...faultsIn(AREA, `${PUBLISHING}/channel-routes.ts`, TEST, {
    'outlasts-a-permission': [
      '      routes.isCurrent(last)\n',
      "      (last.outcome === 'routed' || routes.isCurrent(last))\n",
      'PUBLISHRUN-1',
    ],
  }),
  ...faultsIn(AREA, `${LOCAL}/admission.ts`, TEST, {
    'exceeds-a-limit': [' && this.#hasSpaceFor(length, bodyBytes)', '', 'PUBLISHRUN-3'],
    'keeps-duplicates': ['if (readsIds || ', 'if (', 'PUBLISHRUN-3'],
  }),
  ...faultsIn(AREA, `${LOCAL}/local-queue.ts`, TEST, {
    'counts-as-one-message': ['message.runRecordBytes, runLength)', 'message.recordBytes, 1)'],
  }),
  ...faultsIn(AREA, `${LOCAL}/local-parts.ts`, TEST, {
    'confirmed-before-the-mirrors': ['queue.lastIndex - runLength + 1', 'queue.lastIndex - 2 * (runLength - 1)'],
    'confirmed-before-the-sync': [
      'if (this.logSequence > 0) this.#pending.add(',
      'if (this.logSequence > 0 && runLength > 1) ofRun.partDone(seqNo)\n    else if (this.logSequence > 0) this.#pending.add(',
    ],
  }),
  ...faultsIn(AREA, `${PUBLISHING}/publish-run-reader.ts`, SCRIPTED, {
    'passes-the-firehose': ['tap.isOn || ', ''],
    'passes-a-rate-limit': ['broker.meters.isOn || ', ''],
  }),
  ...faultsIn(AREA, `${PUBLISHING}/publisher.ts`, SCRIPTED, {
    'passes-an-interceptor': ['this.isIntercepting ? undefined : following', 'following'],
  }),
  ...faultsIn(AREA, `${LOCAL}/admission.ts`, SCRIPTED, {
    'passes-a-selector': ['readsIds || this.#filter !== undefined', 'readsIds', 'PUBLISHRUN-3'],
  }),
  ...faultsIn(AREA, `${LOCAL}/pump/machine-host.ts`, TEST, {
    'mirrors-keep-acknowledged-messages': [
      'mirrors?.settled(index)',
      'if (i === 0) mirrors?.settled(index)',
      'ACKRUN-1',
    ],
    'log-keeps-acknowledged-messages': ['this.settled.add(index)', 'if (i === 0) this.settled.add(index)', 'ACKRUN-1'],
    'releases-one-acknowledged-message': ['run.positions, run.count)', 'run.positions, 1)', 'ACKRUN-1'],
  }),
]
