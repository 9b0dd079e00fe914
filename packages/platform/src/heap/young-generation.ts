/**
 * Keeps V8's young generation at the size that it begins with (decision 0015). V8 lets it grow to 32 MiB in a process that
 * allocates much, and stops everything while it copies what is alive in there: in a node that reads back its metadata that is most
 * of it, and takes a tenth of a second or more.
 */
import { setFlagsFromString } from 'node:v8'

export function keepYoungGenerationSmall(): void {
  setFlagsFromString('--semi-space-growth-factor=1') // V8 reads it whenever it would grow.
}
