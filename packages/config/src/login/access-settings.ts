/** Restrictions on logins and on the HTTP API that do not belong to one authentication backend. */
import { single } from '../values/setting.ts'
import { BOOLEAN, wholeNumber } from '../values/setting-type.ts'

export function accessSettings() {
  const flag = (key: string, text: string) => single({ key, type: BOOLEAN, default: false, text })
  return {
    refusesHttpPasswords: flag(
      'management.disable_basic_auth',
      'Whether the HTTP API and the console accept only OAuth 2 tokens, and no username and password.',
    ),
    refusesOperatorPolicyChanges: flag(
      'management.restrictions.operator_policy_changes.disabled',
      'Whether the HTTP API refuses to set and delete operator policies. `ctl` and definitions imports still can.',
    ),
    refusesReplicaChanges: flag(
      'management.restrictions.quorum_queue_replica_operations.disabled',
      'Whether the HTTP API refuses to add and remove replicas of quorum queues. `ctl` still can.',
    ),
    apiReferenceRequiresLogin: flag(
      'management.require_auth_for_api_reference',
      'Whether `/api/index.html` and `/api/openapi.json` require a user who may use the HTTP API.',
    ),
    metricsRequireLogin: flag(
      'prometheus.authentication.enabled',
      'Whether the Prometheus endpoint requires the credentials of a user with the `monitoring` or `administrator` tag.',
    ),
    initialFrameMax: single({
      key: 'initial_frame_max',
      type: wholeNumber(4_096, 1_048_576, 32_768),
      default: 8_192,
      unit: 'bytes',
      text: 'The largest frame that a client may send before it has logged in. Raise it for large OAuth 2 tokens.',
    }),
  }
}
