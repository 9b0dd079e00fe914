/** Export and import of definitions, for the cluster or for one vhost. */
import type { VhostName } from '@warren/kernel'
import type { Json } from '@warren/model'
import {
  type ActionError,
  type ActionInput,
  compareDocument,
  exportDefinitions,
  importDocument,
  parseDefinitions,
} from '@warren/operations'
import {
  actionEndpoint,
  adapterEndpoint,
  perform,
  strictAdapterEndpoint,
  withWarnings,
} from '../endpoint/action-endpoint.ts'
import type { Call } from '../endpoint/call.ts'
import { QUERY_TEXT, type Resource, type Resources } from '../endpoint/endpoint.ts'
import { HttpError, missing } from '../http/http-error.ts'
import { json, NO_CONTENT, type Reply } from '../http/reply.ts'
import { type JsonObject, parseBodyText } from '../http/request-body.ts'

const DOWNLOAD = QUERY_TEXT.describe('A file name: the response is sent as an attachment')
const OF_CLUSTER: Resource = {
  GET: adapterEndpoint(exportDefinitions, exportReply, { query: { download: DOWNLOAD } }),
  POST: actionEndpoint(importDocument, definitionsInput, {
    body: 'definitions',
    status: [204],
    reply: (warnings, call) => withWarnings(call, NO_CONTENT, warnings),
    refused: importRefused,
  }),
}

export const DEFINITION_ROUTES: Resources = {
  '/definitions': OF_CLUSTER,
  '/all-configuration': OF_CLUSTER,
  // Not `:vhost`, because this route reports a missing vhost differently.
  '/definitions/:of': OF_CLUSTER,
}

const COMPARE: Resource = {
  POST: strictAdapterEndpoint(
    compareDocument,
    async (call) => json(await perform(call, compareDocument, definitionsInput(call))),
    { body: 'definitions' },
  ),
}
export const COMPARISON_ROUTES: Resources = { '/definitions-compare': COMPARE, '/definitions-compare/:of': COMPARE }

function vhostOf({ parameters }: Call): VhostName | undefined {
  return parameters['of'] as VhostName | undefined // Looked up.
}

async function exportReply(call: Call): Promise<Reply> {
  const file = call.query.get('download')
  return {
    kind: 'text',
    type: 'application/json',
    parts: await perform(call, exportDefinitions, { vhost: vhostOf(call) }),
    ...(file === null
      ? {}
      : { headers: { 'content-disposition': `attachment; filename=${file.replace(/[^\w.@-]/g, '_')}` } }),
  }
}

function definitionsInput(call: Call): ActionInput<typeof compareDocument> {
  const document = documentOf(call)
  const vhost = vhostOf(call)
  if (vhost !== undefined && call.app.metadata.vhost(vhost) === undefined) throw missing('vhost_not_found')
  return { document, vhost }
}

function importRefused(error: ActionError): HttpError | undefined {
  if (error.kind !== 'rejected' || error.cause?.kind !== 'noSuchVhost') return undefined
  return detailed(['no_such_vhost', error.cause.vhost], error.text)
}

/** The body is the file itself, or a form with a field `file` (`curl -F file=@...`). */
function documentOf({ request, raw, restrictions }: Call): JsonObject {
  const boundary = /^multipart\/form-data;.*boundary="?([^";]+)"?/i.exec(request.headers['content-type'] ?? '')?.[1]
  const document = parseDefinitions(
    boundary === undefined ? raw : fileOf(raw, boundary, restrictions.requiresJsonExtension),
    parseBodyText,
  )
  if (document.ok) return document.value
  throw detailed('failed_to_parse_json', document.error)
}

/** Works on bytes, because the file may be UTF-16. */
function fileOf(form: Buffer, boundary: string, requiresJsonExtension: boolean): Buffer {
  const delimiter = `--${boundary}`
  for (let start = form.indexOf(delimiter); start >= 0;) {
    const end = form.indexOf(`\r\n${delimiter}`, start + delimiter.length)
    const part = form.subarray(start, end < 0 ? form.length : end)
    const headerEnd = part.indexOf('\r\n\r\n')
    const headers = part.toString('latin1', 0, Math.max(headerEnd, 0))
    const isFile = /name="?file"?/i.test(headers)
    if (isFile && requiresJsonExtension && !fileNameIn(headers).toLowerCase().endsWith('.json'))
      throw detailed('unsupported_file_extension', 'the name of the file must end in .json')
    if (isFile) return part.subarray(headerEnd + '\r\n\r\n'.length)
    start = end
  }
  throw detailed('failed_to_parse_json', 'the form has no field "file"')
}

function fileNameIn(headers: string): string {
  const [, quoted, plain] = /filename=(?:"([^"]*)|([^;\s]*))/i.exec(headers) ?? []
  return quoted ?? plain ?? ''
}

/** Clients compare `reason` with RabbitMQ's, so the explanation has a field of its own. */
function detailed(reason: Json, detail: string): HttpError {
  return new HttpError(400, { error: 'bad_request', reason, detail })
}
