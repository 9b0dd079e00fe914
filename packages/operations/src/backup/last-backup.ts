/** The time of the last backup. It is replicated metadata, so every node reports it, also after a restart. */
import { LAST_BACKUP, type Metadata } from '@warren/model'
import type { AppControl } from '../node/node-control.ts'

/** `selection`: the operator selected vhosts or queues. */
export const BACKUP_SCOPES = ['full', 'selection'] as const
export type BackupScope = (typeof BACKUP_SCOPES)[number]

/** Call this only for a backup that has everything it was asked for. Resolves to the warnings for the operator. */
export async function recordBackup(app: AppControl, scope: BackupScope, takenAtMs: number): Promise<readonly string[]> {
  const value = JSON.stringify(Math.floor(takenAtMs))
  const { ok: isRecorded } = await app.propose({
    kind: 'setParameter',
    component: LAST_BACKUP,
    vhost: '',
    name: scope,
    value,
  })
  return isRecorded ? [] : ['the backup is complete, but its time could not be recorded for the metrics']
}

/** In milliseconds since 1970; 0 if the cluster has had no such backup. */
export function lastBackupMs(metadata: Metadata, scope: BackupScope): number {
  for (const { component, name, value } of metadata.parameters()) {
    if (component === LAST_BACKUP && name === scope) return Number(value) || 0
  }
  return 0
}
