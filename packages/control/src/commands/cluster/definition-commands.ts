/** Exports and imports definitions. ctl reads and writes the files. */

import { setImmediate as nextTurn } from 'node:timers/promises'
import { type ActionInput, definitionDocument, importDocument, parseDefinitions } from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { actionCommand, warningsReply } from '../../adapter/action-command.ts'
import { type AppContext, argument, CommandRefusal, type ControlCommandTable, DONE } from '../../adapter/command.ts'
import { EXIT_BAD_DATA, refused } from '../../adapter/failures.ts'

export const DEFINITION_COMMANDS: ControlCommandTable = {
  export_definitions: { needs: 'running', run: exportDefinitions },
  import_definitions: actionCommand(importDocument, {
    input: documentArgument,
    reply: warningsReply,
    refused: (error) => (error.kind === 'rejected' ? refused(error.text, EXIT_BAD_DATA) : undefined),
  }),
}

/** Characters in one row. */
const PART_LENGTH = 65_536

/** Rows are the parts of one JSON text. */
async function exportDefinitions({ app, node, emitRow }: AppContext): Promise<ControlReply> {
  await app.barrier()
  let part = ''
  for (const piece of definitionDocument(app.metadata, node.snapshot())) {
    part += piece
    if (part.length < PART_LENGTH) continue
    emitRow({ part })
    part = ''
    await nextTurn()
  }
  emitRow({ part })
  return DONE
}

/** A whole file, or one part of a large one. */
function documentArgument({ request }: AppContext): ActionInput<typeof importDocument> {
  const document = parseDefinitions(argument(request, 0))
  if (document.ok) return { document: document.value }
  throw new CommandRefusal(refused(`Failed to deserialise input (format: JSON): ${document.error}`, EXIT_BAD_DATA))
}
