export { CopyRegistry, type CopySource } from './copies/copy-registry.ts'
export type { LocalCopy, SavedState } from './copies/saved-copy.ts'
export {
  type SavedEntry,
  type SavedList,
  SavedMessages,
  type SavedOutcome,
  type SavedRefusal,
  type SavedSelection,
} from './copies/saved-messages.ts'
export { type DropLimits, stricterLimit } from './drop-limits.ts'
export {
  isSameQueue,
  type PartedMirror,
  type QueueIdentity,
  readLostHistory,
  rememberHistory,
  salvageTarget,
  sumSharedLimits,
} from './lost-history.ts'
export { parseObject, parseSalvageFileFacts } from './salvage-file-facts.ts'
export { DirectorySalvagePort } from './salvage-port.ts'
export { SalvageStore } from './salvage-store.ts'
export { type SalvageFacts, Salvager } from './salvager.ts'
export { saveForSalvage } from './save-for-salvage.ts'
