/** Generates the OpenAPI 3.1 document from the route declarations. */
import { z } from 'zod'
import { COMMON_QUERY, type EndpointInfo, PAGE_QUERY, RATES_QUERY } from '../endpoint/endpoint.ts'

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
the administrator tag also needs permissions in the virtual host that a path names.`

const SHARED_QUERY = { ...COMMON_QUERY, ...PAGE_QUERY, ...RATES_QUERY }
const DEFAULT_STATUS: Readonly<Record<string, readonly number[]>> = { PUT: [201, 204], DELETE: [204] }
const SUCCESSES: Readonly<Record<number, string>> = { 200: 'OK', 201: 'Created', 204: 'No content' }
const ERRORS = {
  400: 'The request is invalid',
  401: 'Authentication failed, or the user lacks a tag or permission',
  404: 'An object that the request names does not exist',
  413: 'The request body exceeds the size limit',
  503: 'The node or the cluster is unavailable, or a health check failed',
  default: 'Another error',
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
const LIST: Schema = { type: 'array', items: OBJECT }
const SCHEMAS: Readonly<Record<string, Schema>> = {
  Error: { type: 'object', properties: { error: { type: 'string' }, reason: {}, detail: { type: 'string' } } },
  Page: {
    type: 'object',
    properties: {
      items: LIST,
      page: COUNT,
      page_size: COUNT,
      page_count: COUNT,
      item_count: COUNT,
      filtered_count: COUNT,
      total_count: COUNT,
    },
  },
}
const SECURITY_SCHEMES = {
  basic: { type: 'http', scheme: 'basic', description: 'A username and password' },
  bearer: { type: 'http', scheme: 'bearer', description: 'An OAuth 2 access token, if that backend is enabled' },
}

/** `url` is the path below which the routes are served. */
export function openApiDocument(routes: TaggedRoutes, url: string, version: string) {
  const paths: Record<string, Record<string, Operation>> = {}
  for (const [tag, resources] of Object.entries(routes)) {
    for (const [route, resource] of Object.entries(resources)) {
      // `:of` is a vhost whose absence the route reports itself.
      const path = route.replace(/:(\w+)/g, (_, name: string) => `{${name === 'of' ? 'vhost' : name}}`)
      paths[path] = Object.fromEntries(
        Object.entries(resource).map(([method, info]) => [method.toLowerCase(), operationOf(tag, method, path, info)]),
      )
    }
  }
  const content = jsonContent({ $ref: '#/components/schemas/Error' })
  return {
    openapi: '3.1.0',
    info: { title: 'Warren HTTP API', version, description: DESCRIPTION },
    servers: [{ url }],
    security: Object.keys(SECURITY_SCHEMES).map((name) => ({ [name]: [] })),
    tags: Object.keys(routes).map((name) => ({ name })),
    paths,
    components: {
      securitySchemes: SECURITY_SCHEMES,
      schemas: SCHEMAS,
      parameters: Object.fromEntries(Object.entries(SHARED_QUERY).map((entry) => [entry[0], queryParameter(...entry)])),
      responses: Object.fromEntries(
        Object.entries(ERRORS).map(([key, description]) => [key, { description, content }]),
      ),
    },
  }
}

function operationOf(tag: string, method: string, path: string, info: EndpointInfo): Operation {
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
      ...status.map((code) => [code, { description: SUCCESSES[code], ...(code === 200 && responseOf(info)) }]),
      ...errors.filter(Boolean).map((code) => [code, { $ref: `#/components/responses/${code}` }]),
    ]),
  }
}

function descriptionOf({ needs, permissions, isStrict }: EndpointInfo): string {
  if (needs === 'nobody') return 'Requires no authentication.'
  const access = `Requires the ${needs} tag${permissions === undefined ? '' : `, and permission to ${permissions}`}.`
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

/** The query parameters show whether the response is a list and whether it is paged. */
function responseOf({ response, query = {} }: EndpointInfo): { readonly content: Content } {
  if (response !== undefined) return { content: { [response]: { schema: { type: 'string' } } } }
  if ('page' in query) return { content: jsonContent({ anyOf: [LIST, { $ref: '#/components/schemas/Page' }] }) }
  return { content: jsonContent('sort' in query ? LIST : {}) }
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
