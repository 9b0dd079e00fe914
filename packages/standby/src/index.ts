export {
  type Obstacle,
  obstacleText,
  type SiteMember,
  type StandbyLag,
  type StandbyStatus,
} from './interfaces/status.ts'
export { LAG_FILE, readStoredLag, type StoredLag } from './lag/lag-file.ts'
export { Standby, type StandbyOptions } from './standby.ts'
export type { PausableClients } from './switchover/client-pause.ts'
export {
  cancelReasonText,
  type SwitchoverAttempt,
  type SwitchoverError,
  type SwitchoverOutcome,
  switchoverErrorText,
  switchoverOutcome,
} from './switchover/switchover-outcome.ts'
export type { QueueSample, SwitchoverPlan } from './switchover/switchover-plan.ts'
