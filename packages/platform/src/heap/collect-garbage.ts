/** Has V8 collect its whole heap, at once: some 50 ms for 100 MiB. That of Node 24 gives the pages back 8 s later. */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

export function collectGarbage(): void {
  setFlagsFromString('--expose-gc') // For contexts made from now on.
  runInNewContext('gc')()
}
