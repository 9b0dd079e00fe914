// Validates responses against the OpenAPI document, and also refuses fields that it does not describe.
import { z } from 'zod'
import type { OpenApiDocument, Operation, Schema } from '../../../../packages/management/src/openapi/document.ts'

const validators = new Map<string, z.ZodType>()

export function operationsOf(document: OpenApiDocument): ReadonlyMap<string, Operation> {
  return new Map(
    Object.entries(document.paths).flatMap(([path, methods]) =>
      Object.entries(methods).map(([method, operation]) => [`${method.toUpperCase()} ${path}`, operation] as const),
    ),
  )
}

/** Undefined if the document gives the response no JSON body. */
export function jsonSchemaOf(document: OpenApiDocument, operation: Operation, status: number): Schema | undefined {
  const given = operation.responses[status] ?? (status < 400 ? undefined : operation.responses['default'])
  const response = given && '$ref' in given ? document.components.responses[given.$ref.split('/').at(-1)] : given
  return response?.content?.['application/json']?.schema
}

/** Returns the problems, which are empty for a valid response. */
export function problemsOf(document: OpenApiDocument, operation: Operation, status: number, json: unknown): string[] {
  const schema = jsonSchemaOf(document, operation, status)
  if (schema === undefined) return json === undefined ? [] : [`status ${status} has no documented JSON body`]
  const key = JSON.stringify(schema)
  const validator = validators.get(key) ?? validatorOf(document, schema)
  validators.set(key, validator)
  return (validator.safeParse(json).error?.issues ?? []).flatMap((issue) => texts(issue, []))
}

function validatorOf(document: OpenApiDocument, schema: Schema): z.ZodType {
  const closed = JSON.parse(JSON.stringify({ ...schema, $defs: document.components.schemas }), (key, value) => {
    if (key === '$ref') return value.replace('components/schemas', '$defs')
    return value?.type === 'object' ? { additionalProperties: false, ...value } : value
  })
  return z.fromJSONSchema(closed)
}

function texts(issue: z.core.$ZodIssue, above: readonly PropertyKey[]): string[] {
  const path = [...above, ...issue.path]
  const inner = issue.code === 'invalid_union' ? issue.errors.flat().flatMap((each) => texts(each, path)) : []
  return inner.length > 0 ? inner : [`${path.join('.')}: ${issue.message}`]
}
