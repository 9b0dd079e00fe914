export { type Obstacle, obstacleText, type StandbyStatus } from './interfaces/status.ts'
export { LAG_FILE, readStoredLag } from './lag/lag-file.ts'
export { Standby, type StandbyOptions } from './standby.ts'
export type { PausableClients } from './switchover/client-pause.ts'
export {
  cancelReasonText,
  type SwitchoverAttempt,
  type SwitchoverError,
  switchoverErrorText,
} from './switchover/switchover-outcome.ts'
export type { Readiness, SwitchoverPlan } from './switchover/switchover-plan.ts'
