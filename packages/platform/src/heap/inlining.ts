/**
 * Lets V8 inline more of the message path (decision 0025). V8's default limits suit programs that start often and run
 * varied code, whereas a broker runs the same few functions a million times a second.
 */
import { setFlagsFromString } from 'node:v8'

/** The total bytecode that may be inlined into one function. V8's default is 920. */
const CUMULATIVE_BYTES = 3000
/** The largest function that may be inlined. V8's default is 460. */
const FUNCTION_BYTES = 600

export function inlineMore(): void {
  // V8 reads these flags whenever it optimises a function.
  setFlagsFromString(`--max-inlined-bytecode-size-cumulative=${CUMULATIVE_BYTES}`)
  setFlagsFromString(`--max-inlined-bytecode-size=${FUNCTION_BYTES}`)

  // Node defines these globals as getters, which V8 calls at every use.
  for (const name of ['Buffer', 'performance', 'process'] as const) {
    Object.defineProperty(globalThis, name, { value: globalThis[name], writable: true })
  }
}
