/**
 * Keeps V8's young generation at its initial size (decision 0015). V8 grows it to 32 MiB in a process that allocates
 * heavily, and pauses the process to copy the live objects. While a node loads its metadata most objects are live, so
 * that pause takes 100 ms or more.
 */
import { setFlagsFromString } from 'node:v8'

export function keepYoungGenerationSmall(): void {
  setFlagsFromString('--semi-space-growth-factor=1') // V8 reads the flag before each growth.
}
