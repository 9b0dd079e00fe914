/**
 * Lets V8 put more of what a message goes through into one piece of machine code (decision 0025). Its own limits are for
 * programs that start often and do a little of everything; a broker does the same few things a million times a second.
 */
import { setFlagsFromString } from 'node:v8'

/** Bytecode that one function may take in from others in all; V8's own limit is 920. */
const CUMULATIVE_BYTES = 3000
/** And of a single one of them; 460. */
const FUNCTION_BYTES = 600

export function inlineMore(): void {
  // V8 reads them whenever it optimises a function.
  setFlagsFromString(`--max-inlined-bytecode-size-cumulative=${CUMULATIVE_BYTES}`)
  setFlagsFromString(`--max-inlined-bytecode-size=${FUNCTION_BYTES}`)
}
