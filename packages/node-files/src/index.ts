/** The files through which nodes and ctl on one machine find and exclude each other. */
export {
  addBootIntent,
  type BootIntent,
  COPY_COOKIE_FILE,
  copyIdOf,
  NO_INTENT,
  readBootIntent,
  writeBootIntent,
  writeForNode,
} from './boot-intent.ts'
export { type DataVolume, findDataVolume } from './data-volume.ts'
export { type DirectoryLock, directoryLockErrorText, LOCK_FILE, lockDirectory } from './directory-lock.ts'
export {
  findRegisteredNode,
  homeDirectory,
  listRegisteredNodes,
  type RegisteredNode,
  registryDirectory,
} from './node-registry.ts'
export { startOf } from './process-life.ts'
export { findRabbitmqData } from './rabbitmq-data.ts'
export { type Registration, registerNode } from './registration.ts'
export { replaceFile } from './replace-file.ts'
export { readStoppedNode, type StoppedNode, type StoppedNodeError } from './stopped-node.ts'
