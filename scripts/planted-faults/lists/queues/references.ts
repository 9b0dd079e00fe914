/** Faults in the references that a leader sends to the mirror whose node has published the message. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const QUEUES = 'packages/broker/src/queues'
const SIMULATED = 'test/sim/mirror.test.ts'
const SCRIPTED = `${QUEUES}/mirror/message-references.test.ts`

export const REFERENCE_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('references', `${QUEUES}/directory/roles/mirror-registry.ts`, SIMULATED, {
    'acknowledges-beyond-a-missed-message': [
      'this.#answer(replica, KIND_MIRROR_RESTART, undefined)\n      replica.sessionEnded()',
      '',
      'REFERENCE-3',
    ],
  }),
  ...faultsIn('references', `${QUEUES}/remote/resend/resend-buffers.ts`, SIMULATED, {
    'stores-another-publish': [
      '(this.#resendBuffers.get(uid) ?? this.#deleted.get(uid))?.unanswered(sequence)',
      'this.find(uid)?.unanswered(sequence + 1) ?? this.find(uid)?.unanswered(sequence)',
      'REFERENCE-1',
    ],
  }),
  ...faultsIn('references', `${QUEUES}/directory/roles/mirror-registry.ts`, SCRIPTED, {
    'starts-no-new-session': ['mirrors?.restartSession(from)', 'void 0', 'REFERENCE-3'],
  }),
  ...faultsIn('references', `${QUEUES}/remote/resend/resend-buffers.ts`, SCRIPTED, {
    'releases-content-for-a-former-leader': ['deleted?.epoch !== epoch', 'deleted === undefined', 'RESEND-3'],
  }),
  ...faultsIn('references', `${QUEUES}/directory/roles/role-transitions.ts`, SCRIPTED, {
    'releases-content-at-deletion': ['this.#leaving.has(uid)', 'false', 'REFERENCE-4'],
  }),
]
