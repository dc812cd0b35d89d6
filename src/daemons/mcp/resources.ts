/** Offers the configuration as MCP resources, such as `countersign:///prod/payments/timeout_ms` or a whole prefix. */
import type { ListResourcesResult, ResourceTemplateType } from '@modelcontextprotocol/server'
import { isPath, isSystemPath } from '../../core/approval/index.js'
import { ignoring } from '../../base/failures.js'
import type { CountersignClient } from '../../client/api/index.js'
import type { Json } from '../../core/signing/index.js'
import { jsonText } from './marked-text.js'
import { plainContent } from './views.js'

export interface Resources {
  readonly templates: readonly ResourceTemplateType[]
  /** Lists a page of paths, with the cursor of the next page. Paths under /sys/ are not listed but can be read. */
  list(after: string | undefined): Promise<ListResourcesResult>
  /** Returns null if nothing is set at the URI. */
  read(uri: string): Promise<readonly { readonly uri: string; readonly text: string }[] | null>
}

const scheme = 'countersign://'
const mimeType = 'application/json'
const pageSize = 500

export function configurationResources(client: CountersignClient): Resources {
  return {
    templates: [
      {
        uriTemplate: `${scheme}/{+path}`,
        name: 'configuration',
        title: 'Configuration',
        description: 'The value at a path; all values under it when the path ends in "/".',
        mimeType,
      },
    ],
    async list(after = '') {
      const { value } = await client.list('/')
      const paths = value.map(({ path }) => path).filter((path) => !isSystemPath(path))
      const from = after === '' ? 0 : paths.findIndex((path) => path > after)
      const page = from < 0 ? [] : paths.slice(from, from + pageSize)
      const last = page.at(-1)
      const isLast = last === undefined || last === paths.at(-1)
      return {
        resources: page.map((path) => ({ uri: `${scheme}${path}`, name: path, mimeType })),
        ...(!isLast && { nextCursor: last }),
      }
    },
    async read(uri) {
      const path = uri.startsWith(scheme) ? uri.slice(scheme.length) : ''
      const found = path.endsWith('/') ? await below(path) : await at(path)
      return found === undefined ? null : [{ uri, mimeType, text: jsonText(found) }]
    },
  }

  async function at(path: string): Promise<Json | undefined> {
    if (!isPath(path)) return undefined
    const found = await client.get(path).catch(ignoring('UNKNOWN_PATH'))
    return found && plainContent(found.value.content)
  }

  async function below(prefix: string): Promise<Json | undefined> {
    if (prefix !== '/' && !isPath(prefix.slice(0, -1))) return undefined
    const { value } = await client.list(prefix)
    if (value.length === 0) return undefined
    return Object.fromEntries(value.map(({ path, content }) => [path, plainContent(content)]))
  }
}
