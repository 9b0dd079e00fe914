export { BackupService } from './node/backup-service.ts'
export {
  type DefinitionsTarget,
  restoreBackup,
} from './run/restore-backup.ts'
export { type DefinitionsPart, takeBackup } from './run/take-backup.ts'
