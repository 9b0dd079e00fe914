/** Tells the disk errors that the simulator injects from the errors that are bugs. */
import { DiskFullError, errorMessage } from '@warren/kernel'

export const INJECTED_FAILURE = 'injected I/O error'

/** Whether the error is one that the disk has returned, or reports such an error. */
export function isDiskFault(error: unknown): boolean {
  if (error instanceof DiskFullError || errorMessage(error).includes(INJECTED_FAILURE)) return true
  return error instanceof Error && error.cause !== undefined && isDiskFault(error.cause)
}
