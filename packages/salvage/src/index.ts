export { CopyRegistry, type CopySource } from './copies/copy-registry.ts'
export { NO_EFFECTS, type PlannedLoad, type RepublishPreview } from './copies/republish-preview.ts'
export { type Runs, runsWithout, toIndexRuns, unionOf } from './copies/runs.ts'
export { type Contents, isContents, type LocalCopy, MAY_UNDO_DELETION } from './copies/saved-copy.ts'
export {
  type SavedEntry,
  type SavedList,
  SavedMessages,
  type SavedSelection,
} from './copies/saved-messages.ts'
export { parseSalvageFileFacts } from './files/salvage-file-facts.ts'
export { SalvageStore } from './files/salvage-store.ts'
export { isTargetDeleted, TARGET_DELETED } from './history/deleted-target.ts'
export { type DropLimits, stricterLimit } from './history/drop-limits.ts'
export { type Declaration, declareAgain } from './history/lost-declaration.ts'
export {
  isSameQueue,
  type LostSites,
  noteUnforkedHistory,
  type PartedMirror,
  promotionRole,
  type QueueIdentity,
  readLostHistory,
  rememberHistory,
  salvageTarget,
  sumSharedLimits,
} from './history/lost-history.ts'
export { isDeclaredAfterFork, type LostName } from './history/lost-names.ts'
export { parseObject } from './history/parse-object.ts'
export { DirectorySalvagePort } from './salvage-port.ts'
export { salvagePeers } from './salvage-question.ts'
export { type SalvageFacts, Salvager } from './salvager.ts'
export { saveForSalvage } from './save-for-salvage.ts'
