/** Faults in the handling of messages that a standby member's disk has corrupted. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const NODES_TEST = 'packages/sim/src/sites/damaged-standby.test.ts'
const DRIVER_TEST = 'packages/standby/src/switchover/switchover-driver.test.ts'
const QUEUES_TEST = 'packages/broker/src/queues/standby/queue-verification.test.ts'
const MESSAGES_TEST = 'packages/storage/src/messages/upkeep/message-verification.test.ts'
const STREAM_TEST = 'packages/storage/src/streams/upkeep/stream-verification.test.ts'

function faultsOf(file: string, test: string, patches: Parameters<typeof faultsIn>[3]): readonly PlantedFault[] {
  return faultsIn('standby-damage', `packages/${file}`, test, patches)
}

export const STANDBY_DAMAGE_FAULTS: readonly PlantedFault[] = [
  ...faultsOf('standby/src/switchover/switchover-driver.ts', NODES_TEST, {
    'switchover-verifies-nothing': ['await this.#options.isSiteVerified(begunAt)', 'true', 'SWITCH-5'],
  }),
  ...faultsOf('standby/src/switchover/switchover-driver.ts', DRIVER_TEST, {
    'pause-awaits-no-verification': ['if (!isVerified)', "if (!isVerified && phase === 'paused')", 'SWITCH-5'],
    'pauses-after-an-old-round': ['if (!this.#isDue) return', 'if (false) return', 'SWITCH-1'],
    'finish-awaits-no-verification': ['if (!isVerified)', "if (!isVerified && phase === 'copying')", 'SWITCH-5'],
  }),
  ...faultsOf('standby/src/switchover/copy-verifier.ts', DRIVER_TEST, {
    'long-pass-counts': ['() => resolve(false))', '() => {})', 'COPYCHECK-1'],
    'restarted-member-answers': ['incarnation !== this.#options.incarnation', 'false', 'COPYCHECK-2'],
  }),
  ...faultsOf('broker/src/queues/standby/queue-verification.ts', QUEUES_TEST, {
    'earlier-damage-is-ignored': [' && !hadDamage', '', 'COPYCHECK-3'],
    'new-damage-is-ignored': [' && host.damageCount === countBefore', '', 'COPYCHECK-3'],
  }),
  ...faultsOf('streams/src/standby/replica-verification.ts', NODES_TEST, {
    'stream-awaits-no-repair': ['repair.isLost(damage)', 'true', 'COPYCHECK-4'],
  }),
  ...faultsOf('broker/src/queues/directory/roles/damage-handler.ts', QUEUES_TEST, {
    'asks-for-a-session-every-second': ["if (occasion !== 'found') return", '', 'REPAIR-5'],
    'trusts-the-damaged-record': ["unknown.size > 0 ? 'all' : uids", 'uids', 'REPAIR-6'],
  }),
  ...faultsOf('storage/src/messages/upkeep/message-verification.ts', MESSAGES_TEST, {
    'trusts-pages-in-memory': ['await this.#pageOut(position)', '', 'READBACK-1'],
    'skips-the-open-page': ['memory.sealDiskPage()', '', 'READBACK-1'],
    'trusts-the-notes': ['repeating.next().done !== true', 'false', 'READBACK-2'],
    'trusts-the-headers': ['await retirement.repairHeader(segment)', 'true', 'READBACK-5'],
    'merges-unread-pages': ['compaction.pauseMerging()', '() => {}', 'READBACK-3'],
  }),
  ...faultsOf('storage/src/streams/upkeep/stream-verification.ts', STREAM_TEST, {
    'trusts-a-rewritten-segment': [' && this.#unreadSegments(endIndex).length === 0', '', 'READBACK-4'],
    'ignores-a-truncation': ['truncations) this.#verified = new WeakMap()', 'truncations) {}', 'READBACK-4'],
  }),
  ...faultsOf('salvage/src/save-for-salvage.ts', NODES_TEST, {
    'old-site-saves-no-damaged-message': ['runsBelow(promoted.damaged, plan.keepFrom)', '[]', 'PLAN-7'],
  }),
  ...faultsOf('salvage/src/compare-file.ts', NODES_TEST, {
    'damaged-message-counts-as-delivered': ['runsWithout(covered, promoted.damaged)', 'covered', 'PLAN-7'],
  }),
]
