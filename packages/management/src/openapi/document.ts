/** Generates the OpenAPI 3.1 document from the route declarations and the types in `responses.ts`. */
import { z } from 'zod'
import { COMMON_QUERY, type EndpointInfo, PAGE_QUERY, RATES_QUERY } from '../endpoint/endpoint.ts'
import { COMPONENT_SCHEMAS, RESPONSE_SCHEMAS } from './generated/response-schemas.ts'

/** Route declarations by tag, path and method. */
type TaggedRoutes = Readonly<Record<string, Readonly<Record<string, Readonly<Record<string, EndpointInfo>>>>>>

export type Schema = z.core.JSONSchema.JSONSchema
type Content = Readonly<Record<string, { readonly schema: Schema }>>
type Reference = { readonly $ref: string }

export interface Parameter {
  readonly name: string
  readonly in: 'path' | 'query'
  readonly required: boolean
  readonly description: string
  readonly schema: Schema
}

export interface Operation {
  readonly operationId: string
  readonly summary: string
  readonly description: string
  readonly tags: readonly string[]
  readonly security?: readonly never[]
  readonly 'x-user-tag'?: string
  readonly parameters: readonly (Parameter | Reference)[]
  readonly requestBody?: { readonly required: boolean; readonly content: Content }
  readonly responses: Readonly<Record<string, { readonly description: string; readonly content?: Content } | Reference>>
}

export type OpenApiDocument = ReturnType<typeof openApiDocument>

const DESCRIPTION = `Every node serves this API for the whole cluster. Names in paths are percent-encoded: the virtual \
host / is %2F. The administrator tag includes all other user tags, and each tag includes management. A user without \
the administrator tag also needs permissions in the virtual host that a path names. With the query parameter \
columns, a response has only the selected fields, even if others are required.`

const SHARED_QUERY = { ...COMMON_QUERY, ...PAGE_QUERY, ...RATES_QUERY }
const DEFAULT_STATUS: Readonly<Record<string, readonly number[]>> = { PUT: [201, 204], DELETE: [204] }
const SUCCESSES: Readonly<Record<number, string>> = { 200: 'OK', 201: 'Created', 202: 'Accepted', 204: 'No content' }
const ERRORS = {
  400: 'The request is invalid',
  401: 'Authentication failed, or the user lacks a tag or permission',
  404: 'An object that the request names does not exist',
  413: 'The request body exceeds the size limit',
  503: 'The node or the cluster is unavailable',
  default: 'Another error',
}
/** The errors for which `responses.ts` may give a route its own type. */
const OWN_ERRORS = {
  409: 'The current state prevents the request',
  503: 'The check failed, or the node is unavailable',
}

/** Other path parameters are explained by their name. */
const PATH_PARAMETERS: Readonly<Record<string, string>> = {
  vhost: 'The virtual host',
  name: 'The name of the object',
  node: 'The name of a node',
  user: 'The username',
  kind: 'q if the destination is a queue, e if it is an exchange',
  props: 'The properties_key of the binding',
  index: 'The index of the message, from the list of messages',
  token: 'The token of the fetched batch',
  unit: 'days, weeks, months or years',
  within: 'The number of units',
  pattern: 'A regular expression for queue names',
  protocol: 'One or more protocols, separated by commas',
}

const OBJECT: Schema = { type: 'object' }
const COUNT: Schema = { type: 'integer' }
const PAGE_COUNTS = ['page', 'page_size', 'page_count', 'item_count', 'filtered_count', 'total_count']
const DOWNLOAD: Content = { 'application/octet-stream': { schema: { type: 'string', format: 'binary' } } }
const SECURITY_SCHEMES = {
  basic: { type: 'http', scheme: 'basic', description: 'A username and password' },
  bearer: { type: 'http', scheme: 'bearer', description: 'An OAuth 2 access token, if that backend is enabled' },
}

/** `url` is the path below which the routes are served. */
export function openApiDocument(routes: TaggedRoutes, url: string, version: string) {
  const paths: Record<string, Record<string, Operation>> = {}
  for (const [tag, resources] of Object.entries(routes)) {
    for (const [route, resource] of Object.entries(resources)) {
      paths[templated(route)] = Object.fromEntries(
        Object.entries(resource).map(([method, info]) => [method.toLowerCase(), operationOf(tag, method, route, info)]),
      )
    }
  }
  const content = jsonContent(RESPONSE_SCHEMAS['default'] ?? {})
  return {
    openapi: '3.1.0',
    info: { title: 'Warren HTTP API', version, description: DESCRIPTION },
    servers: [{ url }],
    security: Object.keys(SECURITY_SCHEMES).map((name) => ({ [name]: [] })),
    tags: Object.keys(routes).map((name) => ({ name })),
    paths,
    components: {
      securitySchemes: SECURITY_SCHEMES,
      schemas: COMPONENT_SCHEMAS,
      parameters: Object.fromEntries(Object.entries(SHARED_QUERY).map((entry) => [entry[0], queryParameter(...entry)])),
      responses: Object.fromEntries(
        Object.entries(ERRORS).map(([key, description]) => [key, { description, content }]),
      ),
    },
  }
}

/** `:of` is a vhost whose absence the route reports itself. */
function templated(route: string): string {
  return route.replace(/:(\w+)/g, (_, name: string) => `{${name === 'of' ? 'vhost' : name}}`)
}

function operationOf(tag: string, method: string, route: string, info: EndpointInfo): Operation {
  const path = templated(route)
  const { needs, summary, body, status = DEFAULT_STATUS[method] ?? [200] } = info
  const isPublic = needs === 'nobody'
  const names = path.match(/(?<=\{)\w+/g) ?? []
  const query = { ...info.query, ...(method === 'GET' && !isPublic ? COMMON_QUERY : {}) }
  const errors = [400, !isPublic && 401, !isPublic && 404, body !== undefined && 413, 503, 'default']
  return {
    operationId: `${method.toLowerCase()}${path.replaceAll('{', 'by_').replaceAll('}', '').replace(/\W+/g, '_')}`,
    summary,
    description: descriptionOf(info),
    tags: [tag],
    ...(isPublic ? { security: [] } : { 'x-user-tag': needs }),
    parameters: [
      ...names.map(pathParameter),
      ...Object.entries(query).map(([name, schema]) =>
        SHARED_QUERY[name] === schema ? { $ref: `#/components/parameters/${name}` } : queryParameter(name, schema),
      ),
    ],
    ...(body === undefined ? {} : { requestBody: requestBodyOf(body, info.bodyType) }),
    responses: Object.fromEntries([
      ...status.map((code) => [
        code,
        { description: SUCCESSES[code], ...(code === 200 && responseOf(method, route, info)) },
      ]),
      ...errors.filter(Boolean).map((code) => [code, { $ref: `#/components/responses/${code}` }]),
      ...Object.entries(OWN_ERRORS).flatMap(([code, description]) => {
        const schema = responseSchema(`${code} ${method}`, route)
        return schema === undefined ? [] : [[code, { description, content: jsonContent(schema) }]]
      }),
    ]),
  }
}

const DRY_RUN_TEXT = ' Has a dry run below /api/dry-run, and takes its confirmation below /api/confirmed.'

function descriptionOf({ needs, permissions, isStrict, hasDryRun }: EndpointInfo): string {
  if (needs === 'nobody') return 'Requires no authentication.'
  const access = `Requires the ${needs} tag${permissions === undefined ? '' : `, and permission to ${permissions}`}.${hasDryRun ? DRY_RUN_TEXT : ''}`
  return isStrict ? `${access} Specific to Warren: unknown fields and query parameters are refused.` : access
}

function pathParameter(name: string): Parameter {
  return { name, in: 'path', required: true, description: PATH_PARAMETERS[name] ?? '', schema: { type: 'string' } }
}

function queryParameter(name: string, type: z.ZodType): Parameter {
  const { description = '', ...schema } = schemaOf(type)
  return { name, in: 'query', required: false, description, schema }
}

function requestBodyOf(body: z.ZodType | 'definitions', type = 'application/json'): Operation['requestBody'] & {} {
  if (body === 'definitions') {
    const schema = { ...OBJECT, description: 'Definitions, as GET /definitions exports them' }
    const form: Schema = { type: 'object', properties: { file: schema }, required: ['file'] }
    return { required: true, content: { ...jsonContent(schema), 'multipart/form-data': { schema: form } } }
  }
  const schema = schemaOf(body)
  return { required: schema.required !== undefined, content: { [type]: { schema } } }
}

/** The query parameters show whether a list is paged and whether a payload can be downloaded. */
function responseOf(
  method: string,
  route: string,
  { response, query = {} }: EndpointInfo,
): { readonly content: Content } {
  if (response !== undefined) return { content: { [response]: { schema: { type: 'string' } } } }
  const schema = responseSchema(method, route) ?? {}
  const properties = { items: schema, ...Object.fromEntries(PAGE_COUNTS.map((name) => [name, COUNT])) }
  const page: Schema = { type: 'object', properties, required: Object.keys(properties) }
  const content = jsonContent('page' in query && schema.type === 'array' ? { anyOf: [schema, page] } : schema)
  return { content: 'raw' in query ? { ...content, ...DOWNLOAD } : content }
}

/** `start` is the part of a key of `Responses` before its routes. */
function responseSchema(start: string, route: string): Schema | undefined {
  const entries = Object.entries(RESPONSE_SCHEMAS).filter(([key]) => key.startsWith(`${start} /`))
  const find = (matches: (pattern: string) => boolean) => entries.find(([key]) => key.split(' ').some(matches))?.[1]
  return find((pattern) => pattern === route) ?? find((one) => one.endsWith('*') && route.startsWith(one.slice(0, -1)))
}

function jsonContent(schema: Schema): Content {
  return { 'application/json': { schema } }
}

function schemaOf(type: z.ZodType): Schema {
  const { $schema, ...schema } = z.toJSONSchema(type, {
    io: 'input',
    unrepresentable: 'any',
    override({ zodSchema, jsonSchema }) {
      if (zodSchema instanceof z.ZodBigInt) jsonSchema.type = 'integer'
      if (jsonSchema.maximum === Number.MAX_SAFE_INTEGER) delete jsonSchema.maximum
      if (jsonSchema.minimum === Number.MIN_SAFE_INTEGER) delete jsonSchema.minimum
      // A route that validates a field itself names the field's schema in `documentedAs`.
      const { documentedAs } = jsonSchema
      if (documentedAs instanceof z.ZodType) Object.assign(jsonSchema, schemaOf(documentedAs))
      delete jsonSchema['documentedAs']
      delete jsonSchema['x-own-error']
    },
  })
  return schema
}
