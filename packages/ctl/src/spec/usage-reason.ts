/** The kind of usage error with which a node has refused a command. */
import type { ControlFailure, UsageReason } from '@warren/rpc/client'
import { EXIT_USAGE } from './exit-code.ts'

export function usageReasonOf(failure: ControlFailure): UsageReason | undefined {
  if (failure.kind !== 'commandFailed' || failure.exitCode !== EXIT_USAGE) return undefined
  return failure.reason ?? reasonInOlderNodeText(failure.text)
}

/** Nodes before 0.5.0 send only the text. */
function reasonInOlderNodeText(text: string): UsageReason | undefined {
  if (text.startsWith('Error (argument validation): Invalid options')) return 'invalidOptions'
  if (text.startsWith('Error (argument validation)')) return 'invalidArguments'
  if (text.startsWith('Error: this command requires')) return /\n./.test(text) ? 'starting' : 'wrongState'
  return /^\s*Command '.*' not found/.test(text) ? 'unknownCommand' : undefined
}
