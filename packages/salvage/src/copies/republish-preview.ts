/** The dry run of republishing. The node that has a copy runs the checks of the real attempt on it, and sends nothing. */
import { jsonObject, type RequestType } from '@warren/cluster'
import { isCount } from './runs.ts'
import { type Contents, isContents } from './saved-copy.ts'

/** What republishing would do now, other than append each message. */
export interface RepublishPreview {
  /** The messages that would stay in their files for now, and why. */
  readonly waiting: number
  readonly reason: string
  /** The messages that would be skipped, because their compaction key has a newer value. */
  readonly superseded: number
  /** The messages whose TTL has passed, so that they would expire in their queue. */
  readonly expired: number
  /** A stream would exceed its size limit, and lose its oldest messages. None of them is newer than the saved ones. */
  readonly removesOlder: boolean
  /** A compaction key or retained topic that was deleted or replaced since may get its saved value back. */
  readonly mayRestoreKeys: boolean
  /** The queue or stream would be declared again. */
  readonly declares: boolean
}

export const NO_EFFECTS: RepublishPreview = {
  waiting: 0,
  reason: '',
  superseded: 0,
  expired: 0,
  removesOlder: false,
  mayRestoreKeys: false,
  declares: false,
}

/** The part of a queue's limits that the earlier copies of a dry run would take. Each preview adds to it. */
export interface PlannedLoad {
  messages: number
  bytes: number
}

export interface PreviewQuestion {
  readonly id: string
  readonly share: Contents
  readonly planned: PlannedLoad
  /** The decision also republishes messages that may undo the deletion of a compaction key or a retained topic. */
  readonly isForced: boolean
}

export interface PreviewAnswer {
  readonly preview: RepublishPreview
  readonly planned: PlannedLoad
}

/** The answer can take as long as reading the copy, and the newer part of a stream. */
export const PREVIEW_REQUEST: RequestType<PreviewQuestion, PreviewAnswer> = {
  name: 'republish-preview',
  question: jsonObject(({ id, share, planned }) => typeof id === 'string' && isContents(share) && isLoad(planned)),
  answer: jsonObject(({ preview, planned }) => isPreview(preview) && isLoad(planned)),
  timeoutMs: 300_000,
}

function isLoad(value: unknown): boolean {
  const { messages, bytes } = (value ?? {}) as Partial<PlannedLoad>
  return isCount(messages) && isCount(bytes)
}

function isPreview(value: unknown): boolean {
  const { waiting, superseded, expired } = (value ?? {}) as Partial<RepublishPreview>
  return [waiting, superseded, expired].every(isCount)
}

export function sumOfPreviews(one: RepublishPreview, other: RepublishPreview): RepublishPreview {
  return {
    waiting: one.waiting + other.waiting,
    reason: one.reason || other.reason,
    superseded: one.superseded + other.superseded,
    expired: one.expired + other.expired,
    removesOlder: one.removesOlder || other.removesOlder,
    mayRestoreKeys: one.mayRestoreKeys || other.mayRestoreKeys,
    declares: one.declares || other.declares,
  }
}
