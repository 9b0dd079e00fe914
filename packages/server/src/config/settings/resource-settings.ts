/** What a node takes of memory and disk: RabbitMQ's keys of its alarms, and what messages may have of the memory. */
import { optional, single } from '../setting.ts'
import type { SettingValues } from '../setting-source.ts'
import { decimal } from '../setting-type.ts'
import { byteCount } from '../values/amount.ts'

const MIB = 1024 ** 2
const DISK_FREE_BYTES_MIN = 50_000_000
/** Of the memory watermark, so that no backlog ever gets there: a node takes other memory, too. */
const MESSAGE_MEMORY_SHARE = 1 / 8
const MESSAGE_MEMORY_BYTES_MIN = 16 * MIB
/** More gains little: the system's cache has what was written last. */
const MESSAGE_MEMORY_BYTES_MAX = 512 * MIB

export function resourceSettings() {
  return {
    memoryRelative: single({
      key: 'vm_memory_high_watermark.relative',
      type: decimal(0.01, 1, '0.4'),
      default: 0.4,
      text: "Share of the memory of the machine, or of the node's container, from which on publishers are blocked until the node uses less.",
    }),
    memoryAbsolute: optional({
      key: 'vm_memory_high_watermark.absolute',
      type: byteCount(64 * MIB, Number.MAX_SAFE_INTEGER, '2GB'),
      defaultText: 'the relative watermark',
      unit: 'bytes',
      text: 'The same as an amount; takes the place of the share.',
    }),
    messageMemory: optional({
      key: 'message_memory_limit',
      type: byteCount(MIB, Number.MAX_SAFE_INTEGER, '128MiB'),
      defaultText: 'an eighth of the memory watermark, but 16 MiB at least and 512 MiB at most',
      unit: 'bytes',
      text: "Contents of messages that may be in memory, and at most an eighth of it while nobody reads them; those that wait beyond it are on disk only, and are read back ahead of consumers. RabbitMQ's `vm_memory_high_watermark_paging_ratio` has no effect.",
    }),
    memoryAvailable: optional({
      key: 'total_memory_available_override_value',
      type: byteCount(64 * MIB, Number.MAX_SAFE_INTEGER, '8GB'),
      defaultText: 'what the machine or the container has',
      unit: 'bytes',
      text: 'The memory that the shares of this page are shares of.',
    }),
    diskFreeAbsolute: optional({
      key: 'disk_free_limit.absolute',
      type: byteCount(0, Number.MAX_SAFE_INTEGER, '50MB'),
      defaultText: '`50000000`, or the relative limit',
      unit: 'bytes',
      text: 'Free space below the data directory under which publishers are blocked. Less than 80 MiB counts as 80 MiB: the message log grows by 64 MiB.',
    }),
    diskFreeRelative: optional({
      key: 'disk_free_limit.relative',
      type: decimal(0, 100, '1.0'),
      defaultText: 'the absolute limit',
      text: 'The same as a share of the memory: 1.0 is as much free space as there is memory. The absolute limit counts more.',
    }),
  }
}

type ResourceValues = Pick<SettingValues, keyof ReturnType<typeof resourceSettings>>

export interface ResourceLimits {
  readonly memoryRelative: number
  readonly memoryAbsolute: number | undefined
  readonly diskFreeBytesMin: number
  readonly messageMemoryBytes: number
}

/** `memoryBytes`: of the machine or the container. */
export function resourceLimitsOf(values: ResourceValues, memoryBytes: number): ResourceLimits {
  const { memoryRelative, memoryAbsolute, memoryAvailable, messageMemory, diskFreeAbsolute, diskFreeRelative } = values
  const relativeToMemory = (share: number): number => Math.floor(share * (memoryAvailable ?? memoryBytes))
  const watermark = memoryAbsolute ?? relativeToMemory(memoryRelative)
  return {
    memoryRelative,
    memoryAbsolute: memoryAbsolute ?? (memoryAvailable === undefined ? undefined : relativeToMemory(memoryRelative)),
    diskFreeBytesMin:
      diskFreeAbsolute ?? (diskFreeRelative === undefined ? DISK_FREE_BYTES_MIN : relativeToMemory(diskFreeRelative)),
    messageMemoryBytes: messageMemory ?? defaultMessageMemory(watermark),
  }
}

function defaultMessageMemory(watermarkBytes: number): number {
  const bytes = Math.floor(watermarkBytes * MESSAGE_MEMORY_SHARE)
  return Math.min(MESSAGE_MEMORY_BYTES_MAX, Math.max(MESSAGE_MEMORY_BYTES_MIN, bytes))
}
