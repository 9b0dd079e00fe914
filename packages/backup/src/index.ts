export type { QueueAddress } from './format/records.ts'
export { BackupService } from './node/backup-service.ts'
export { NodeSnapshot } from './queues/node-snapshot.ts'
export {
  type BackupOutline,
  type DefinitionsTarget,
  type RestorePlan,
  restoreBackup,
} from './run/restore-backup.ts'
export { type DefinitionsPart, takeBackup } from './run/take-backup.ts'
