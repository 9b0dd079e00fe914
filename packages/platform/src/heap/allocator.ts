/** Settings of glibc's allocator, which it reads when the process starts (decision 0049). Other C libraries ignore them. */

const MIB = 1024 * 1024
/** Above this watermark, a few hundred MiB of gaps between buffers matter less than the cost of mapping each buffer. */
const SMALL_WATERMARK_BYTES_MAX = 2048 * MIB
/** Just above the size of an output buffer, which is allocated often. */
const MAPPED_BYTES_MIN = 256 * 1024
/** A fixed mapping threshold also fixes this one, at a default so low that small buffers would cause system calls. */
const TRIMMED_BYTES_MIN = 16 * MIB
/** Prevents an endless restart: newer glibc removes its own variables if the program has file capabilities (`setcap`). */
const MARKER = 'WARREN_ALLOCATOR_CONFIGURED'

/**
 * The environment variables that a new process needs for this watermark. By default glibc places buffers of up to 32 MiB
 * in one region, and cannot return the gaps between them to the system. An operator's own threshold is kept.
 */
export function allocatorVariablesFor(watermarkBytes: number): Readonly<Record<string, string>> {
  const { MALLOC_MMAP_THRESHOLD_: threshold, GLIBC_TUNABLES: tunables = '', [MARKER]: marker } = process.env
  if (process.platform !== 'linux' || watermarkBytes > SMALL_WATERMARK_BYTES_MAX) return {}
  if (marker !== undefined || threshold !== undefined || tunables.includes('mmap_threshold')) return {}
  return {
    MALLOC_MMAP_THRESHOLD_: String(MAPPED_BYTES_MIN),
    MALLOC_TRIM_THRESHOLD_: String(TRIMMED_BYTES_MIN),
    [MARKER]: '1',
  }
}
