/** Faults in the rounds of a standby site, its lag and the planned switchover. */
import type { PlantedFault } from '../../planted-fault.ts'

const STANDBY = 'packages/standby/src'
const SERIES = { file: `${STANDBY}/rounds/round-series.ts`, test: `${STANDBY}/rounds/round-runner.test.ts` }
const RUNNER = { ...SERIES, file: `${STANDBY}/rounds/round-runner.ts` }
const RESPONDER = { ...SERIES, file: `${STANDBY}/rounds/mark-responder.ts` }
const TRACKER = { file: `${STANDBY}/lag/lag-tracker.ts`, test: `${STANDBY}/lag/lag-tracker.test.ts` }
const DRIVER = {
  file: `${STANDBY}/switchover/switchover-driver.ts`,
  test: `${STANDBY}/switchover/switchover-driver.test.ts`,
}
const PAUSE = { ...DRIVER, file: `${STANDBY}/switchover/client-pause.ts` }

export const SWITCHOVER_FAULTS: readonly PlantedFault[] = [
  {
    name: 'rounds/one-round-releases',
    rules: ['SERIES-1'],
    ...SERIES,
    original: 'this.#rounds.at(-2)',
    faulty: 'this.#rounds.at(-1)',
  },
  {
    name: 'rounds/reported-before-the-release-is-applied',
    rules: ['SERIES-2'],
    ...SERIES,
    original: 'this.#rounds.at(-3)',
    faulty: 'this.#rounds.at(-2)',
  },
  {
    name: 'rounds/series-ignores-gaps',
    rules: ['SERIES-3'],
    ...RUNNER,
    original: 'answers.map(({ gaps }) => gaps).join()',
    faulty: 'answers.length',
  },
  {
    name: 'rounds/series-ignores-restarts',
    rules: ['SERIES-3'],
    ...SERIES,
    file: `${STANDBY}/rounds/cluster-view.ts`,
    original: '[id, incarnation, returns]',
    faulty: '[id, returns]',
  },
  {
    name: 'rounds/deposed-leader-continues',
    rules: ['SERIES-4'],
    ...RUNNER,
    original: 'error === undefined && cluster.isLeader',
    faulty: 'cluster.isLeader',
  },
  {
    name: 'rounds/clean-while-a-queue-is-down',
    rules: ['SERIES-5'],
    ...RUNNER,
    original: ' ?? round.uncovered ?? uncoveredMessages(cluster)',
    faulty: '',
  },
  {
    name: 'rounds/clean-without-an-answer',
    rules: ['SERIES-5'],
    ...RUNNER,
    original: 'if (nodes.length > 0) return',
    faulty: 'if (false) return',
  },
  {
    name: 'rounds/marks-before-it-has-applied',
    rules: ['MARK-1'],
    ...RESPONDER,
    original: 'appliedIndex >= pending.question.index',
    faulty: 'true',
  },
  {
    name: 'rounds/marks-for-a-late-request',
    rules: ['MARK-2'],
    ...RESPONDER,
    original: 'question.round <= this.#lastRound',
    faulty: 'false',
  },
  {
    name: 'rounds/gap-during-the-mark-is-ignored',
    rules: ['MARK-3'],
    ...RESPONDER,
    original: ' && combined.gaps === gapsAtMark',
    faulty: '',
  },
  {
    name: 'rounds/age-counts-from-the-answer',
    rules: ['AGE-1'],
    ...TRACKER,
    original: 'atMs: askedAtMs - ageMs',
    faulty: 'atMs: this.#options.clock.nowMs() - ageMs',
  },
  {
    name: 'rounds/lag-outlives-its-assignment',
    rules: ['AGE-2'],
    ...TRACKER,
    original: 'this.#point?.assignedAt === cluster.current.sites.assignedAt',
    faulty: 'true',
  },
  {
    name: 'switchover/pauses-before-the-copy',
    rules: ['SWITCH-1'],
    ...DRIVER,
    original: '? complete !== undefined :',
    faulty: '? true :',
  },
  {
    name: 'switchover/finishes-after-the-first-paused-round',
    rules: ['SWITCH-2'],
    ...DRIVER,
    file: SERIES.file,
    original: 'this.#rounds.every(({ isPaused })',
    faulty: 'this.#rounds.slice(1).every(({ isPaused })',
  },
  {
    name: 'switchover/loses-non-durable-messages',
    rules: ['SWITCH-3'],
    ...DRIVER,
    original: 'nonDurableMessages > 0',
    faulty: 'false',
  },
  {
    name: 'switchover/pause-never-ends',
    rules: ['SWITCH-4'],
    ...DRIVER,
    original: 'if (begunAt !== undefined) this.#cancelAfter(begunAt, PAUSE_MS_MAX)',
    faulty: '',
  },
  {
    name: 'switchover/paused-with-a-connection',
    rules: ['QUIESCE-1'],
    ...PAUSE,
    original: ' && this.#clients.connectionCount === 0',
    faulty: '',
  },
  {
    name: 'switchover/closes-before-the-confirms',
    rules: ['QUIESCE-2'],
    ...PAUSE,
    original: ' && !clients.hasUnconfirmed()',
    faulty: '',
  },
  {
    name: 'switchover/former-primary-serves-again',
    rules: ['QUIESCE-3'],
    ...PAUSE,
    original: ' || hasFinished',
    faulty: '',
  },
]
