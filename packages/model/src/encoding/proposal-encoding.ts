/** Proposals as they lie in the Raft log and travel to the leader. */
import { fail, ok, type Result } from '@warren/kernel'
import { warren } from '../generated/metadata.js'
import type { Proposal } from '../schema/command.ts'
import { FEATURE_FLAG_NAMES, isReadableWith } from '../schema/feature-flags.ts'
import { readCommand } from './command-decoding.ts'
import { writeCommand } from './command-encoding.ts'
import { embedded, UnknownCommandError, wireInteger, wireReader } from './wire.ts'

export interface EncodingError {
  /** `malformed` for every version of the software; `unknownCommand` only for this version and older ones. */
  readonly kind: 'malformed' | 'unknownCommand'
  readonly text: string
}

export function encodeProposal(proposal: Proposal): Uint8Array {
  const { proposer, sequence, floor, command } = proposal
  return warren.metadata.Proposal.encode({ proposer, sequence, floor, command: writeCommand(command) }).finish()
}

/**
 * An error for anything that is no proposal, a command of a kind that this version does not know among them. `supported` are the
 * feature flags of software that is older than this (tests, the simulator): it does not know the commands of the others.
 */
export function decodeProposal(
  bytes: Uint8Array,
  supported: readonly string[] = FEATURE_FLAG_NAMES,
): Result<Proposal, EncodingError> {
  try {
    const message = warren.metadata.Proposal.decode(wireReader(bytes))
    const command = readCommand(embedded<'Command'>(message.command))
    if (!isReadableWith(command.kind, supported)) throw new UnknownCommandError()
    return ok({
      proposer: message.proposer,
      sequence: wireInteger(message.sequence),
      floor: wireInteger(message.floor),
      command,
    })
  } catch (error) {
    // protobufjs throws for malformed bytes, as MalformedError does for malformed values: both are the input's fault.
    const kind = error instanceof UnknownCommandError ? 'unknownCommand' : 'malformed'
    return fail({ kind, text: error instanceof Error ? error.message : String(error) })
  }
}
