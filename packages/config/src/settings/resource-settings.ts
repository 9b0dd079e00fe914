/** The thresholds of the memory and disk alarms, and the memory for message bodies. */

import { byteCount } from '../values/amount.ts'
import { optional, single, type ValuesOf } from '../values/setting.ts'
import { decimal } from '../values/setting-type.ts'

const MIB = 1024 ** 2
const DISK_FREE_BYTES_MIN = 50_000_000
/** A small share of the watermark, so that a backlog alone never raises the memory alarm. */
const MESSAGE_MEMORY_SHARE = 1 / 8
const MESSAGE_MEMORY_BYTES_MIN = 16 * MIB
/** More memory gains little, because the page cache holds the most recent writes. */
const MESSAGE_MEMORY_BYTES_MAX = 512 * MIB

const DEFAULT_SHARE = 0.4
/** An idle node takes about 100 MiB, and one under load needs buffers and garbage beside that. */
const WORKING_WATERMARK_BYTES = 192 * MIB
/** The rest of a small container is for the page cache and for ctl, which health checks run. */
const SMALL_MEMORY_SHARE_MAX = 0.7

export const RESOURCE_SETTINGS = {
  memoryRelative: single({
    key: 'vm_memory_high_watermark.relative',
    type: decimal(0, 1, '0.4'),
    default: DEFAULT_SHARE,
    text: 'Memory high watermark, as a fraction of the memory of the machine or container. Above it, the memory alarm blocks publishers. With little memory, a fraction of 0.4 or more is raised, up to 0.7, until it gives 192 MiB.',
  }),
  memoryAbsolute: optional({
    key: 'vm_memory_high_watermark.absolute',
    type: byteCount(0, Number.MAX_SAFE_INTEGER, '2GB'),
    defaultText: 'the relative watermark',
    text: 'Memory high watermark in bytes. Takes precedence over the relative watermark.',
  }),
  messageMemory: optional({
    key: 'message_memory_limit',
    type: byteCount(MIB, Number.MAX_SAFE_INTEGER, '128MiB'),
    defaultText: 'an eighth of the memory high watermark, between 16 MiB and 512 MiB',
    text: "Memory for message bodies; queues without consumers use at most an eighth of it. Further messages are paged out to disk and read back ahead of consumers. It replaces RabbitMQ's `vm_memory_high_watermark_paging_ratio`.",
  }),
  memoryAvailable: optional({
    key: 'total_memory_available_override_value',
    type: byteCount(1, Number.MAX_SAFE_INTEGER, '8GB'),
    defaultText: 'the memory of the machine or container',
    text: 'The total memory that relative thresholds are calculated from.',
  }),
  diskFreeAbsolute: optional({
    key: 'disk_free_limit.absolute',
    type: byteCount(0, Number.MAX_SAFE_INTEGER, '50MB'),
    defaultText: '`50000000`, or the relative limit',
    text: "Free space on the data directory's disk below which the disk alarm blocks publishers. The effective minimum is 80 MiB, because the message log grows in steps of 64 MiB.",
  }),
  diskFreeRelative: optional({
    key: 'disk_free_limit.relative',
    type: decimal(0, 1000, '1.0'),
    defaultText: 'the absolute limit',
    text: 'The free disk space limit as a multiple of the total memory. The absolute limit takes precedence.',
  }),
}

type ResourceValues = ValuesOf<typeof RESOURCE_SETTINGS>

export interface ResourceLimits {
  readonly memoryRelative: number
  readonly memoryAbsolute: number | undefined
  /** The total memory, if the configuration overrides the detected size. */
  readonly memoryAvailable?: number | undefined
  readonly diskFreeBytesMin: number
  /** The multiple of the total memory that gave `diskFreeBytesMin`, unless that is absolute. */
  readonly diskFreeRelative?: number | undefined
  readonly messageMemoryBytes: number
  /** Whether `messageMemoryBytes` was derived from the watermark, and so follows it. */
  readonly isMessageMemoryDerived: boolean
}

/** `memoryBytes`: the memory of the machine or container, which `nodeCount` nodes share. */
export function resourceLimitsOf(values: ResourceValues, memoryBytes: number, nodeCount = 1): ResourceLimits {
  const { memoryRelative, memoryAbsolute, memoryAvailable, messageMemory, diskFreeAbsolute, diskFreeRelative } = values
  const relativeToMemory = (share: number): number => Math.floor(share * (memoryAvailable ?? memoryBytes))
  const watermark = memoryAbsolute ?? relativeWatermarkBytes(memoryRelative, memoryAvailable ?? memoryBytes)
  return {
    memoryRelative,
    memoryAbsolute: memoryAvailable === undefined ? memoryAbsolute : watermark,
    memoryAvailable,
    diskFreeBytesMin:
      diskFreeAbsolute ?? (diskFreeRelative === undefined ? DISK_FREE_BYTES_MIN : relativeToMemory(diskFreeRelative)),
    diskFreeRelative: diskFreeAbsolute === undefined ? diskFreeRelative : undefined,
    isMessageMemoryDerived: messageMemory === undefined,
    messageMemoryBytes:
      messageMemory === undefined
        ? defaultMessageMemory(watermark / nodeCount)
        : Math.max(MIB, Math.floor(messageMemory / nodeCount)),
  }
}

/**
 * In a small container, the usual share is hardly more than an idle node takes, so it is raised. A share below the
 * default is kept, because operators set one to block publishers.
 */
export function relativeWatermarkBytes(share: number, memoryBytes: number): number {
  const bytesMin = share < DEFAULT_SHARE ? 0 : Math.min(WORKING_WATERMARK_BYTES, SMALL_MEMORY_SHARE_MAX * memoryBytes)
  return Math.floor(Math.max(share * memoryBytes, bytesMin))
}

/** The default of `message_memory_limit` for a node with this watermark. */
export function defaultMessageMemory(watermarkBytes: number): number {
  const bytes = Math.floor(watermarkBytes * MESSAGE_MEMORY_SHARE)
  return Math.min(MESSAGE_MEMORY_BYTES_MAX, Math.max(MESSAGE_MEMORY_BYTES_MIN, bytes))
}
