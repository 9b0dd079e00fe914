export { BackupService } from './node/backup-service.ts'
export {
  type DefinitionsTarget,
  type RestoreOptions,
  type RestoreSummary,
  restoreBackup,
} from './run/restore-backup.ts'
export { type BackupOptions, type BackupSummary, type DefinitionsPart, takeBackup } from './run/take-backup.ts'
