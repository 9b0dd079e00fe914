/** Faults in transactional messages, and in the commits of clients' transactions. */
import { faultsIn, type PlantedFault } from '../planted-fault.ts'

const SIMULATION = 'test/sim/transactional.test.ts'
const COMMIT_SIMULATION = 'test/sim/commits.test.ts'
const COMMIT_TEST = 'packages/amqp/src/channel/publishing/atomic-commit.test.ts'
const ACKNOWLEDGEMENT_TEST = 'packages/amqp/src/channel/publishing/committed-acknowledgements.test.ts'
const STAGED_TEST = 'packages/amqp/src/channel/publishing/staged-commit.test.ts'
const LARGE_TEST = 'packages/amqp/src/channel/publishing/large-commit.test.ts'
const GROUP_TEST = 'packages/amqp/src/channel/publishing/group-commit.test.ts'
const CONCURRENT_TEST = 'packages/amqp/src/channel/publishing/concurrent-commits.test.ts'
const GROUPS = 'packages/streams/src/groups'
const BACKUP_TEST = 'packages/backup/src/backup.test.ts'
const COMMITS = 'packages/transactions/src/commits'
const FOLDER = 'packages/transactions/src/transactional-exchange'

export const TRANSACTIONAL_FAULTS: readonly PlantedFault[] = [
  {
    name: 'transactional/confirms-a-contrary-decision',
    rules: ['TRANSACTION-1'],
    file: `${FOLDER}/transaction-table.ts`,
    original: "first === outcome ? 'duplicate' : 'refused'",
    faulty: "'duplicate'",
    test: SIMULATION,
  },
  {
    name: 'transactional/drops-a-late-message',
    rules: ['TRANSACTION-2'],
    file: `${FOLDER}/transaction-table.ts`,
    original: 'if (outcome === undefined) this.#release(index, known)',
    faulty: '',
    test: SIMULATION,
  },
  {
    name: 'transactional/forgets-a-decision-with-open-messages',
    rules: ['TRANSACTION-3'],
    file: `${FOLDER}/transaction-table.ts`,
    original: 'decision.open > 0) this.#order.push(id)',
    faulty: 'decision.open < 0) this.#order.push(id)',
    test: SIMULATION,
  },
  {
    name: 'transactional/routes-again-after-a-failover',
    rules: ['RELEASE-2'],
    file: `${FOLDER}/releaser.ts`,
    original: 'queue.note(plan.key, plan.text)',
    faulty: '',
    test: SIMULATION,
  },
  {
    name: 'transactional/forgets-a-refused-message',
    file: `${FOLDER}/target-feed.ts`,
    original: 'if (isSafe) confirmed.add(planned)',
    faulty: 'if (isSafe || !hasFailed) confirmed.add(planned)',
    test: SIMULATION,
  },
  {
    name: 'transactional/queue-takes-a-repetition',
    file: 'packages/broker/src/queues/leader/admission.ts',
    original: "if (this.#sequences.isDuplicate(message)) return 'duplicate'",
    faulty: '',
    test: SIMULATION,
  },
  {
    name: 'transactional/delivers-an-unsafe-message',
    file: 'packages/broker/src/queues/leader/admission.ts',
    original: 'this.#sequences.note()\n    this.#dependencies.withholdUntilSafe(this.#queue.record.uid)',
    faulty: 'this.#sequences.note()',
    test: 'packages/amqp/src/channel/publishing/transactional.test.ts',
  },
  {
    name: 'transactional/decision-overtakes-a-prepared-commit',
    file: 'packages/broker/src/queues/leader/admission.ts',
    original: 'this.#isContraryToReserved(decision)',
    faulty: 'false',
    test: 'packages/amqp/src/channel/publishing/transactional.test.ts',
  },
  {
    name: 'transactional/stream-takes-a-repetition',
    file: `${FOLDER}/target-feed.ts`,
    original: 'const number = { sender,',
    faulty: "const number = { sender: target.settings.type === 'stream' ? sender + '.' + queue.epoch : sender,",
    test: SIMULATION,
  },
  {
    name: 'transactional/sends-before-the-plan-is-safe',
    rules: ['RELEASE-1'],
    file: `${FOLDER}/releaser.ts`,
    original: 'this.#planned += plan.left\n    }\n    const',
    faulty:
      'this.#planned += plan.left\n      this.#endRound(true, [], [])\n      this.#isBusy = true\n    }\n    const',
    test: SIMULATION,
  },
  ...faultsIn('commits', `${COMMITS}/commit-coordinator.ts`, COMMIT_SIMULATION, {
    'decides-despite-a-refusal': [
      'refusal === undefined &&',
      '(refusal === undefined || prepared.length > 0) &&',
      'DECIDE-1',
    ],
  }),
  ...faultsIn('commits', `${COMMITS}/committer.ts`, COMMIT_SIMULATION, {
    'settles-two-deliveries-of-one-message': [
      'deliveries > 1 && removedBy(removed).size < deliveries',
      'false',
      'COMMIT-4',
    ],
  }),
  ...faultsIn('commits', `${COMMITS}/commit-coordinator.ts`, COMMIT_SIMULATION, {
    'takes-a-discarded-part-for-applied': [
      "'isAbsent' in answer && !this.#explainsAbsence(uid)",
      'false',
      'DECIDE-4',
      'SERVE-4',
    ],
  }),
  ...faultsIn('commits', `${COMMITS}/two-phase-commit.ts`, COMMIT_SIMULATION, {
    'reports-a-rollback-after-a-split': [' && !mayHaveSplitSince(this.#splits, metadata)', '', 'COMMIT-2'],
  }),
  ...faultsIn('commits', `${COMMITS}/commit-coordinator.ts`, COMMIT_TEST, {
    'applies-before-the-decision-is-safe': [
      'part.storeAndApply(text, stored)\n    else part.store(text, stored)',
      'part.store(text, () => {})\n    else part.store(text, () => {})\n    stored(true)',
      'DECIDE-2',
    ],
    'forgets-the-decision-at-once': ['isFinished && this.#isForgotten', 'isFinished', 'DECIDE-3'],
  }),
  ...faultsIn('commits', `${COMMITS}/prepared-part.ts`, COMMIT_SIMULATION, {
    'writes-a-part-twice': ['earlier !== undefined && queue.holds(earlier)', 'false', 'PART-2'],
    'recovers-a-part-without-its-acknowledgements': [
      'workOf(directory, queue, text, head.isWritten)',
      'workOf(directory, queue, JSON.stringify({ ...JSON.parse(text), acks: [] }), head.isWritten)',
      'PART-1',
    ],
    'acknowledges-a-message-that-is-gone': ['work.part.isStrict &&', 'false &&', 'COMMIT-4'],
  }),
  ...faultsIn('commits', `${COMMITS}/commit-server.ts`, COMMIT_TEST, {
    'aborts-without-the-coordinator': [
      "if (kind === 'refused' || this.isDeleted(coordinator)) done(true)",
      'if (kind) done(true)',
      'SERVE-1',
    ],
  }),
  ...faultsIn('commits', `${COMMITS}/prepared-part.ts`, COMMIT_TEST, {
    'reserves-no-space': [
      'this.#reservation = queue.reserve(work.demand)',
      'this.#reservation = queue.reserve({ ...work.demand, count: 0, bodyBytes: 0 })',
      'PART-1',
    ],
  }),
  ...faultsIn('commits', `${COMMITS}/committer.ts`, COMMIT_TEST, {
    'delivers-before-the-sync': ['withheld.map((queue)', '[].map((queue)', 'COMMIT-3', 'DELIVERY-8'],
    'splits-the-block': ['messageLog.beginGroup()', '', 'COMMIT-3'],
  }),
  ...faultsIn('commits', `${COMMITS}/commit-grouper.ts`, COMMIT_SIMULATION, {
    'groups-without-later-acknowledgements': [
      'all.acks.push(...acks)',
      'if (all.acks.length === 0) all.acks.push(...acks)',
    ],
    'groups-answer-their-members-early': [
      'else for (const { done } of members) done(outcome)\n    })',
      "else if (!isGroup) first.done(outcome)\n    })\n    if (isGroup) for (const { done } of members) this.#dependencies.timers.soon(() => done({ kind: 'committed' }))",
      'GROUPED-8',
    ],
  }),
  ...faultsIn('commits', `${COMMITS}/commit-grouper.ts`, 'test/sim/backup.test.ts', {
    'groups-are-repeated-beside-a-backup': ["isGroup && outcome.kind === 'rolledBack'", 'isGroup', 'GROUPED-4'],
  }),
  ...faultsIn('commits', `${COMMITS}/commit-grouper.ts`, 'test/sim/standby.test.ts', {
    'groups-lose-a-message-beside-a-standby-site': [
      'publishes: members.flatMap(',
      'publishes: members.slice(1).flatMap(',
    ],
  }),
  ...faultsIn('commits', `${COMMITS}/commit-grouper.ts`, CONCURRENT_TEST, {
    'groups-two-removals-of-one-message': ['[...removals].some(isRemoved)', 'false', 'GROUPED-5'],
    'groups-share-a-rollback': ["isGroup && outcome.kind === 'rolledBack'", 'false', 'GROUPED-3'],
    'groups-are-repeated-in-doubt': [
      "const mayRepeat = isGroup && outcome.kind === 'rolledBack'\n      if (mayRepeat && first.deadlineMs - nowMs >= REPEAT_MS_MIN)",
      "if (isGroup && outcome.kind !== 'committed')",
      'GROUPED-4',
    ],
    'groups-repeat-a-closed-member': ['!client.isOpen && removals.size > 0', 'false', 'GROUPED-7'],
    'groups-start-after-a-requeue': ['if (round !== undefined) this.#startWaiting(round)', '', 'GROUPED-7'],
  }),
  ...faultsIn('commits', `${COMMITS}/two-phase-commit.ts`, CONCURRENT_TEST, {
    'groups-wait-for-the-lock-of-a-member': [' || blocksGroup', '', 'GROUPED-3'],
  }),
  ...faultsIn('commits', 'packages/session/src/publishing/transaction.ts', COMMIT_SIMULATION, {
    'acknowledges-a-group-afterwards': ['removals, groups, client', 'removals, client', 'COMMIT-6'],
  }),
  ...faultsIn('commits', 'packages/streams/src/consuming/group-feed.ts', GROUP_TEST, {
    'redelivers-a-range-of-a-group': ['start.finished?.toReversed() ?? []', '[]', 'GROUPFEED-5'],
  }),
  ...faultsIn('commits', `${GROUPS}/group-coordinator.ts`, GROUP_TEST, {
    'reassigns-a-prepared-partition': [' && !this.#prepared.isPending(group)', '', 'SETTLE-2'],
  }),
  ...faultsIn('commits', `${GROUPS}/prepared-settlements.ts`, GROUP_TEST, {
    'prepares-for-a-former-member': ["if (!isHolder) return 'reassigned'", '', 'SETTLE-1'],
    'forgets-a-commit-of-one-stream': ['this.#apply(settlements)', '', 'SETTLE-5'],
    'overrides-a-rewind': ['settlements.length === entry.part.settlements.length', 'true', 'SETTLE-4'],
  }),
  ...faultsIn('commits', `${GROUPS}/prepared-settlements.ts`, `${GROUPS}/prepared-settlements.test.ts`, {
    'a-stream-answers-without-a-write': ['\n    this.#end(name)', '\n    if (part) this.#end(name)', 'SETTLE-3'],
  }),
  {
    name: 'transactional/forgets-a-decision-before-its-messages',
    rules: ['TRANSACTION-3'],
    file: 'packages/transactions/src/transactional-exchange/transaction-table.ts',
    original: 'decision.open > 0',
    faulty: 'false',
    test: 'packages/amqp/src/channel/publishing/transactional.test.ts',
  },
  {
    name: 'transactional/continues-a-batch-after-a-failure',
    rules: ['TARGET-2'],
    file: 'packages/transactions/src/transactional-exchange/target-feed.ts',
    original: 'if (hasFailed) return false',
    faulty: '',
    test: 'packages/amqp/src/channel/publishing/transactional.test.ts',
  },
  {
    name: 'transactional/floor-passes-unconfirmed-messages',
    rules: ['TARGET-1'],
    file: 'packages/transactions/src/transactional-exchange/target-feed.ts',
    original: 'batch[0]?.sequence',
    faulty: 'batch.at(-1)?.sequence',
    test: 'packages/amqp/src/channel/publishing/transactional.test.ts',
  },
  {
    name: 'transactional/new-leader-repeats-sequences',
    rules: ['RELEASE-4'],
    file: 'packages/transactions/src/transactional-exchange/releaser.ts',
    original: 'baseIndexOf(queue.record)',
    faulty: '1',
    test: 'packages/amqp/src/channel/publishing/transactional.test.ts',
  },
  {
    name: 'transactional/deletes-a-plan-before-its-messages',
    rules: ['RELEASE-3'],
    file: 'packages/transactions/src/transactional-exchange/releaser.ts',
    original: 'for (const { key } of finished)',
    faulty: 'for (const { key } of [...finished, ...this.#unsent])',
    test: 'packages/amqp/src/channel/publishing/transactional.test.ts',
  },
  {
    name: 'transactional/drops-a-message-without-a-read-barrier',
    file: 'packages/transactions/src/transactional-exchange/releaser.ts',
    original: 'isFresh || routes.every',
    faulty: 'true || routes.every',
    test: 'packages/amqp/src/channel/publishing/transactional.test.ts',
  },
  {
    name: 'commits/reports-an-absence-before-it-is-safe',
    rules: ['SERVE-2'],
    file: 'packages/transactions/src/commits/commit-server.ts',
    original: 'queue.whenStored((isSafe) => done(isSafe ? answer : UNKNOWN))',
    faulty: 'done(answer)',
    test: 'packages/amqp/src/channel/publishing/atomic-commit.test.ts',
  },
  {
    name: 'commits/begins-an-attempt-of-an-earlier-epoch',
    rules: ['SERVE-3'],
    file: 'packages/transactions/src/commits/commit-server.ts',
    original: 'request.epoch !== queue.epoch',
    faulty: 'false',
    test: 'packages/amqp/src/channel/publishing/atomic-commit.test.ts',
  },
  {
    name: 'commits/delivers-a-part-before-it-is-safe',
    rules: ['PART-3'],
    file: 'packages/transactions/src/commits/prepared-part.ts',
    original: 'if (indexes.length === 0) return\n    const first',
    faulty: 'if (indexes.length >= 0) return\n    const first',
    test: `${COMMITS}/prepared-part.test.ts`,
  },
  {
    name: 'commits/publishes-to-a-stream-before-the-decision',
    rules: ['STAGED-1'],
    file: 'packages/transactions/src/commits/staged-commit.ts',
    original: "kind === 'stream' || this.#isLarge",
    faulty: 'this.#isLarge',
    test: STAGED_TEST,
  },
  {
    name: 'commits/stages-without-asking-the-targets',
    rules: ['STAGED-2'],
    file: 'packages/transactions/src/commits/staged-commit.ts',
    original: "if (target.kind !== 'stream') staged.set(target, demand)",
    faulty: "if (target.kind === 'stream') staged.set(target, demand)",
    test: STAGED_TEST,
  },
  {
    name: 'commits/continues-an-abandoned-commit',
    rules: ['STAGED-3'],
    file: 'packages/transactions/src/commits/staged-commit.ts',
    original: 'isFirst: at === 0',
    faulty: 'isFirst: true',
    test: STAGED_TEST,
  },
  {
    name: 'commits/succeeds-before-the-release',
    rules: ['STAGED-4'],
    file: 'packages/transactions/src/commits/staged-commit.ts',
    original: 'this.#awaitRelease(queue)',
    faulty: 'this.#done(outcome)',
    test: STAGED_TEST,
  },
  ...faultsIn('commits', `${COMMITS}/commit-coordinator.ts`, `${COMMITS}/commit-coordinator.test.ts`, {
    'keeps-a-restored-part-waiting': ["return this.#state === 'applied'", 'return false', 'SERVE-6'],
    'answers-before-other-parts': [
      "if (this.#state !== 'applied') return undefined",
      "if (this.#state !== 'applied' && this.#state !== 'decided') return undefined",
      'DECIDE-5',
    ],
  }),
  ...faultsIn('commits', `${COMMITS}/prepared-part.ts`, ACKNOWLEDGEMENT_TEST, {
    'answers-before-acknowledgements-are-stored': [
      'queue.whenStored((isSafe) => this.#applied(isSafe))',
      'if (hasMessages) queue.whenStored((isSafe) => this.#applied(isSafe))\n    else this.#applied(true)',
      'DECIDE-5',
    ],
  }),
  ...faultsIn('commits', 'packages/broker/src/queues/leader/commit-queue.ts', ACKNOWLEDGEMENT_TEST, {
    'acknowledges-a-message-of-an-unfinished-part': [' || this.isConcealed(index)', '', 'PART-5'],
  }),
  ...faultsIn('commits', `${COMMITS}/commit-server.ts`, `${COMMITS}/commit-server.test.ts`, {
    'decides-after-refusing-an-inquiry': [' && this.#refusedTicks.has(key)', ' && false', 'SERVE-5'],
    'refuses-an-inquiry-for-a-later-epoch': ['epoch > queue.epoch', 'false', 'SERVE-5'],
  }),
  ...faultsIn('commits', 'packages/transactions/src/transactional-exchange/staged-message.ts', STAGED_TEST, {
    'releases-by-name': ['uid === undefined ? metadata', 'true ? metadata', 'STAGED-5'],
  }),
  ...faultsIn('commits', `${COMMITS}/staged-commit.ts`, LARGE_TEST, {
    'stages-a-decision-only': [' || isDecision(target)', '', 'STAGED-6'],
  }),
  ...faultsIn('commits', 'packages/transactions/src/transactional-exchange/target-feed.ts', LARGE_TEST, {
    'discards-a-staged-replacement': ['& HEAD_REPLACES) !== 0', '& HEAD_REPLACES) < 0'],
  }),
  ...faultsIn('commits', 'packages/transactions/src/transactional-exchange/exchange-transactions.ts', BACKUP_TEST, {
    'abandons-a-restored-commit': ['!this.stored.hasRestoredTargets(first)', 'true'],
  }),
  ...faultsIn('commits', 'packages/backup/src/node/backup-service.ts', BACKUP_TEST, {
    'backs-up-half-a-commit': [' || waiting.has(uid)', '', 'SNAPSHOT-3'],
    'backs-up-before-the-release': ['unreleased > 0', 'unreleased < 0', 'SNAPSHOT-4'],
  }),
  ...faultsIn('commits', 'packages/backup/src/run/cluster-snapshot.ts', BACKUP_TEST, {
    'omits-staged-messages-silently': ['this.unreleased.push(commits)', 'return', 'SNAPSHOT-4'],
    'backs-up-later-acknowledgements': ['withProgressOf(first, latest.state)', 'latest.state', 'SNAPSHOT-5'],
  }),
  ...faultsIn(
    'commits',
    'packages/operations/src/backup/restore-selection.ts',
    'packages/operations/src/backup/restore-selection.test.ts',
    { 'restores-without-staged-messages-silently': ['name === COMMIT_QUEUE', 'false'] },
  ),
  {
    name: 'transactional/drops-despite-retain-dropped',
    file: 'packages/transactions/src/transactional-exchange/releaser.ts',
    original: '[] : [kept.uid]',
    faulty: '[] : []',
    test: 'packages/amqp/src/channel/publishing/transactional.test.ts',
  },
]
