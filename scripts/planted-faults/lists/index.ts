import type { PlantedFault } from '../planted-fault.ts'
import { AMQP10_FAULTS } from './amqp10.ts'
import { CLUSTER_FAULTS } from './cluster.ts'
import { COMBINED_FAULTS } from './combined.ts'
import { DEAD_LETTER_FAULTS } from './dead-letter.ts'
import { DEDUPLICATION_FAULTS } from './deduplication.ts'
import { MIRROR_FAULTS } from './mirror.ts'
import { MQTT_FAULTS } from './mqtt.ts'
import { BACKUP_FAULTS } from './operations/backup.ts'
import { DATA_REMOVAL_FAULTS } from './operations/data-removal.ts'
import { LINK_FAULTS } from './operations/links.ts'
import { MAINTENANCE_FAULTS } from './operations/maintenance.ts'
import { MERGE_FAULTS } from './operations/merge.ts'
import { OLD_FORMAT_FAULTS } from './operations/old-formats.ts'
import { POLICY_FAULTS } from './operations/policies.ts'
import { STANDBY_MEMBER_FAULTS } from './operations/standby-members.ts'
import { SWITCHOVER_FAULTS } from './operations/switchover.ts'
import { UNLIKE_NODE_FAULTS } from './operations/unlike-nodes.ts'
import { EFFECTS_FAULTS } from './permissions/effects.ts'
import { HTTP_PERMISSION_FAULTS } from './permissions/http.ts'
import { PROTOCOL_PERMISSION_FAULTS } from './permissions/protocols.ts'
import { BACKPRESSURE_FAULTS } from './publishing/backpressure.ts'
import { RUN_FAULTS } from './publishing/runs.ts'
import { DELIVERY_FAULTS } from './queues/deliveries.ts'
import { DORMANT_FAULTS } from './queues/dormant.ts'
import { DORMANT_REPLICA_FAULTS } from './queues/dormant-replicas.ts'
import { EXPIRY_FAULTS } from './queues/expiry.ts'
import { INDEX_FAULTS } from './queues/indexes.ts'
import { LIMIT_FAULTS } from './queues/limits.ts'
import { MEMORY_FAULTS } from './queues/memory.ts'
import { RATE_FAULTS } from './queues/rate.ts'
import { SELECTOR_FAULTS } from './queues/selectors.ts'
import { SLICE_FAULTS } from './queues/slices.ts'
import { STALL_FAULTS } from './queues/stalls.ts'
import { STANDBY_REPLICA_FAULTS } from './queues/standby-replicas.ts'
import { RAFT_FAULTS } from './raft.ts'
import { RECOVERY_FAULTS } from './recovery.ts'
import { WORKLOAD_FAULTS } from './simulator/workloads.ts'
import { STANDBY_DAMAGE_FAULTS } from './standby/damage.ts'
import { HISTORY_FAULTS } from './standby/history.ts'
import { LAST_COPY_FAULTS } from './standby/last-copy.ts'
import { PROMOTION_FAULTS } from './standby/promotion.ts'
import { SAVED_MESSAGE_FAULTS } from './standby/saved-messages.ts'
import { STANDBY_STREAM_FAULTS } from './standby/streams.ts'
import { STORAGE_FAULTS } from './storage.ts'
import { STREAM_GROUP_FAULTS } from './stream-groups.ts'
import { STREAM_FAULTS } from './streams.ts'
import { TRANSACTIONAL_FAULTS } from './transactional.ts'

export const PLANTED_FAULTS: readonly PlantedFault[] = [
  ...RAFT_FAULTS,
  ...RECOVERY_FAULTS,
  ...CLUSTER_FAULTS,
  ...MERGE_FAULTS,
  ...POLICY_FAULTS,
  ...OLD_FORMAT_FAULTS,
  ...STANDBY_MEMBER_FAULTS,
  ...SAVED_MESSAGE_FAULTS,
  ...MIRROR_FAULTS,
  ...INDEX_FAULTS,
  ...UNLIKE_NODE_FAULTS,
  ...DORMANT_REPLICA_FAULTS,
  ...STANDBY_REPLICA_FAULTS,
  ...STORAGE_FAULTS,
  ...STREAM_FAULTS,
  ...STREAM_GROUP_FAULTS,
  ...STANDBY_STREAM_FAULTS,
  ...PROMOTION_FAULTS,
  ...HISTORY_FAULTS,
  ...STANDBY_DAMAGE_FAULTS,
  ...LAST_COPY_FAULTS,
  ...DATA_REMOVAL_FAULTS,
  ...DEDUPLICATION_FAULTS,
  ...DEAD_LETTER_FAULTS,
  ...AMQP10_FAULTS,
  ...BACKUP_FAULTS,
  ...MAINTENANCE_FAULTS,
  ...SWITCHOVER_FAULTS,
  ...RATE_FAULTS,
  ...DELIVERY_FAULTS,
  ...LINK_FAULTS,
  ...COMBINED_FAULTS,
  ...MQTT_FAULTS,
  ...SELECTOR_FAULTS,
  ...SLICE_FAULTS,
  ...STALL_FAULTS,
  ...MEMORY_FAULTS,
  ...BACKPRESSURE_FAULTS,
  ...RUN_FAULTS,
  ...LIMIT_FAULTS,
  ...DORMANT_FAULTS,
  ...EXPIRY_FAULTS,
  ...TRANSACTIONAL_FAULTS,
  ...PROTOCOL_PERMISSION_FAULTS,
  ...EFFECTS_FAULTS,
  ...HTTP_PERMISSION_FAULTS,
  ...WORKLOAD_FAULTS,
]
