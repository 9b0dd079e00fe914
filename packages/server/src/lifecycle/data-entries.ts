import { WAITING_FOLDER } from '@warren/broker'
import { LAG_FILE } from '@warren/standby'
import { REFUSED_COPY_FILE } from './history/copied-node.ts'
import { LOST_CHANGES_FILE } from './history/lost-changes.ts'
import { PEER_LOGS_FILE } from './history/peer-logs.ts'

/**
 * The entries of the data directory that belong to a node's identity, and are deleted when it takes a new one. Nothing
 * else is deleted: the directory can also hold the cookie, a pid file, logs and an operator's backups.
 */
export const DATA_FOLDERS: readonly string[] = [
  'raft',
  'messages',
  'streams',
  'kept-aside',
  'kept-aside-streams',
  WAITING_FOLDER,
]
export const DATA_FILES: readonly string[] = [
  'boot-intent.json',
  'lost-history.json',
  'lost-definitions',
  LOST_CHANGES_FILE,
  LAG_FILE,
  REFUSED_COPY_FILE,
  PEER_LOGS_FILE,
]
