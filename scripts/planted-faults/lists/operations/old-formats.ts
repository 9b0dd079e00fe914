/** Faults by which a node misreads the data of an earlier release, or replays its Raft log to another state. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const MODEL = 'packages/model/src'
const POLICY_TEST = `${MODEL}/apply/policy.test.ts`
const MESSAGES = 'packages/storage/src/messages'
const LOG_TEST = `${MESSAGES}/stored-log.test.ts`
const SALVAGE = 'packages/salvage/src/files'
const BINDING = 'packages/session/src/topology/formats/subscription-binding'

export const OLD_FORMAT_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('formats', `${MESSAGES}/segments/segment.ts`, LOG_TEST, {
    'a-format-1-segment-is-read-as-format-2': ['FILE_HEADER_BYTES, LAYOUT_1)', 'FILE_HEADER_BYTES, ENTRY_LAYOUT)'],
  }),
  ...faultsIn('formats', `${MESSAGES}/formats/format-1-messages.ts`, LOG_TEST, {
    'a-format-1-message-has-no-arrival-time': ['start + recordStart, this.#arrivalMs)', 'start + recordStart, 0)'],
  }),
  ...faultsIn('formats', `${SALVAGE}/salvage-file.ts`, `${SALVAGE}/salvage-file.test.ts`, {
    'a-saved-message-begins-with-its-flags': ['start + FORMAT_1_FLAGS_BYTES, end', 'start, end'],
  }),
  ...faultsIn('formats', `${BINDING}.ts`, `${BINDING}.test.ts`, {
    'a-prefixed-subscription-is-not-recognised': ['splitPrefix(bindingKey)?.name ?? bindingKey', 'bindingKey'],
  }),
  ...faultsIn(
    'formats',
    'packages/config/src/service/formats/ignored-settings.ts',
    'packages/config/src/service/service-config.test.ts',
    { 'an-ignored-setting-takes-effect': ['words.includes(setting)', 'false'] },
  ),
  ...faultsIn(
    'formats',
    'packages/operations/src/node/formats/unrestorable-copies.ts',
    'packages/operations/src/node/member-removal.test.ts',
    { 'a-removal-deletes-a-standby-copy': ['metadata.featureFlags.has(FLAG)', 'true'] },
  ),
  ...faultsIn('formats', `${MODEL}/formats/old-rules.ts`, `${MODEL}/apply/succession.test.ts`, {
    'a-replay-follows-the-new-rules': ['return !enabled.has(ENDED_BY[rule])', 'return false'],
  }),
  ...faultsIn('formats', `${MODEL}/formats/old-refusals.ts`, POLICY_TEST, {
    'a-replay-accepts-a-refused-policy': ['return refusalFor(enabled, inOrder)', 'return undefined'],
  }),
  ...faultsIn('formats', `${MODEL}/formats/old-definitions.ts`, `${MODEL}/apply/parameter.test.ts`, {
    'a-replay-creates-the-event-exchange': ['isDisabled(enabled, NOT_CREATED_UNTIL.get(exchange))', 'false'],
  }),
  ...faultsIn('formats', `${MODEL}/apply/formats/flag-rewrites.ts`, POLICY_TEST, {
    'a-flag-leaves-the-old-policy-matches': ["flag === flagThatEnds('keysExcludeQueueTypes')", 'false'],
  }),
  ...faultsIn(
    'formats',
    'packages/recovery/src/formats/old-disks.ts',
    'packages/recovery/src/disk/disk-verdicts.test.ts',
    {
      'a-log-without-notes-of-holes-is-trusted': [
        "followsOldRule(new Set(metadata.member(self)?.featureFlags), 'logsAreNotCompared')",
        'false',
      ],
    },
  ),
  ...faultsIn(
    'formats',
    'packages/cluster/src/formats/disabled-flags.ts',
    'packages/cluster/src/replicas/member-replacement.test.ts',
    { 'a-waiting-leader-replaces-a-member': ["!followsOldRule(featureFlags, 'wipedNodesAreForgotten')", 'true'] },
  ),
]
