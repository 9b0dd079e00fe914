/** The encoding of proposals, in the Raft log and on the way to the Raft leader. */

import { fail, type NodeId, ok, type Result } from '@warren/kernel'
import { warren } from '../generated/metadata.js'
import type { Proposal, TermStart } from '../schema/command.ts'
import { FEATURE_FLAG_NAMES, isReadableWith } from '../upgrades/flag-table.ts'
import { readOrigin, writeOrigin } from './change-encoding.ts'
import { readCommand } from './command-decoding.ts'
import { writeCommand } from './command-encoding.ts'
import { embedded, type Read, UnknownCommandError, type Written, wireInteger, wireReader } from './wire.ts'

export interface EncodingError {
  /** `malformed` bytes are invalid in every version. A newer version may understand an `unknownCommand`. */
  readonly kind: 'malformed' | 'unknownCommand'
  readonly text: string
}

export function encodeProposal(proposal: Proposal): Uint8Array {
  const { proposer, sequence, floor, countMax = null } = proposal
  const command = writeCommand(proposal.command)
  const termStart = proposal.termStart === undefined ? null : writeTermStart(proposal.termStart)
  const markedNodes = [...(proposal.markedNodes ?? [])]
  return warren.metadata.Proposal.encode({
    proposer,
    sequence,
    floor,
    command,
    countMax,
    termStart,
    markedNodes,
    origin: proposal.origin === undefined ? null : writeOrigin(proposal.origin),
  }).finish()
}

/**
 * Fails for malformed bytes and unknown commands. Tests and the simulator pass `supported` to imitate the previous release,
 * which does not know the commands of this one's feature flag.
 */
export function decodeProposal(
  bytes: Uint8Array,
  supported: readonly string[] = FEATURE_FLAG_NAMES,
): Result<Proposal, EncodingError> {
  try {
    const message = warren.metadata.Proposal.decode(wireReader(bytes))
    const command = readCommand(embedded<'Command'>(message.command))
    if (!isReadableWith(command.kind, supported)) throw new UnknownCommandError()
    // Every node decodes every proposal, and assignments cost less than spreads.
    const proposal: { -readonly [Field in keyof Proposal]: Proposal[Field] } = {
      proposer: message.proposer,
      sequence: wireInteger(message.sequence),
      floor: wireInteger(message.floor),
      command,
    }
    if (typeof message.countMax === 'number') proposal.countMax = message.countMax
    if (message.termStart != null) proposal.termStart = readTermStart(embedded<'TermStart'>(message.termStart))
    if (message.markedNodes.length > 0) proposal.markedNodes = message.markedNodes as NodeId[]
    if (message.origin != null) proposal.origin = readOrigin(embedded<'Origin'>(message.origin))
    return ok(proposal)
  } catch (error) {
    // protobufjs throws for malformed bytes, and the readers for malformed values. Both are input errors.
    const kind = error instanceof UnknownCommandError ? 'unknownCommand' : 'malformed'
    return fail({ kind, text: Error.isError(error) ? error.message : String(error) })
  }
}

export function writeTermStart(start: TermStart): Written<'TermStart'> {
  return { ...start, forkedAfter: start.forkedAfter ?? null }
}

export function readTermStart({ term, index, id, forkedAfter }: Read<'TermStart'>): TermStart {
  const start = { term: wireInteger(term), index: wireInteger(index), id }
  return forkedAfter == null ? start : { ...start, forkedAfter: wireInteger(forkedAfter) }
}
