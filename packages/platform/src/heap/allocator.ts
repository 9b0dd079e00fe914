/** Settings of glibc's allocator, which it reads when the process starts (decision 0049). Other C libraries ignore them. */

const MIB = 1024 * 1024
/** Above this watermark, a few hundred MiB of gaps between buffers matter less than the cost of mapping each buffer. */
const SMALL_WATERMARK_BYTES_MAX = 2048 * MIB
/** Just above the size of an output buffer, which is allocated often. */
const MAPPED_BYTES_MIN = 256 * 1024
/** A fixed mapping threshold also fixes this one, at a default so low that small buffers would cause system calls. */
const TRIMMED_BYTES_MIN = 16 * MIB
/**
 * By default each of V8's compiler threads has an arena of its own, which keeps the several MiB of its largest job. With
 * a single arena, those jobs fragment the memory of the main thread.
 */
const ARENAS_MAX = 2
/** Prevents an endless restart: newer glibc removes its own variables if the program has file capabilities (`setcap`). */
const MARKER = 'WARREN_ALLOCATOR_CONFIGURED'

/**
 * The environment variables that a new process needs for this watermark. By default glibc places buffers of up to 32 MiB
 * in one region, and cannot return the gaps between them to the system. An operator's own settings are kept.
 */
export function allocatorVariablesFor(watermarkBytes: number): Readonly<Record<string, string>> {
  const { env } = process
  if (process.platform !== 'linux' || env[MARKER] !== undefined) return {}
  const isSet = (variable: string, tunable: string): boolean =>
    variable in env || env['GLIBC_TUNABLES']?.includes(tunable) === true
  const mapsBuffers = watermarkBytes <= SMALL_WATERMARK_BYTES_MAX && !isSet('MALLOC_MMAP_THRESHOLD_', 'mmap_threshold')
  const variables = {
    ...(!isSet('MALLOC_ARENA_MAX', 'arena_max') && { MALLOC_ARENA_MAX: String(ARENAS_MAX) }),
    ...(mapsBuffers && {
      MALLOC_MMAP_THRESHOLD_: String(MAPPED_BYTES_MIN),
      MALLOC_TRIM_THRESHOLD_: String(TRIMMED_BYTES_MIN),
    }),
  }
  return Object.keys(variables).length === 0 ? {} : { ...variables, [MARKER]: '1' }
}
