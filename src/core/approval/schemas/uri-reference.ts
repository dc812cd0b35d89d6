/** Resolves the addresses in `$id` and `$ref` (RFC 3986, section 5). `URL` is not used, because it changes with Node. */

/** Returns the part before the first `#`, and the part after it. */
export function splitFragment(reference: string): readonly [address: string, fragment: string] {
  const at = reference.indexOf('#')
  return at < 0 ? [reference, ''] : [reference.slice(0, at), reference.slice(at + 1)]
}

/** Neither argument has a fragment. */
export function resolveAddress(base: string, reference: string): string {
  if (reference === '') return base
  const from = splitUri(base)
  const to = splitUri(reference)
  const isOwn = to.scheme !== '' || to.authority !== ''
  const start = (to.scheme || from.scheme) + (isOwn ? to.authority : from.authority)
  if (to.path.startsWith('/')) return start + pathFrom('/', to.path.slice(1)) + to.query
  if (isOwn) return start + to.path + to.query
  const folder = from.path.slice(0, from.path.lastIndexOf('/') + 1) || '/'
  return start + (to.path === '' ? from.path : pathFrom(folder, to.path)) + to.query
}

/** Each part keeps its delimiter, and is empty if it is missing. */
function splitUri(address: string): Record<'scheme' | 'authority' | 'path' | 'query', string> {
  const endOf = (sign: string, from: number, end: number): number => {
    const at = address.indexOf(sign, from)
    return at < 0 || at > end ? end : at
  }
  const query = endOf('?', 0, address.length)
  const firstSlash = endOf('/', 0, query)
  const colon = endOf(':', 0, firstSlash)
  const authority = colon < firstSlash ? colon + 1 : 0
  const path = address.startsWith('//', authority) ? endOf('/', authority + 2, query) : authority
  return {
    scheme: address.slice(0, authority),
    authority: address.slice(authority, path),
    path: address.slice(path, query),
    query: address.slice(query),
  }
}

/** Follows a relative path with its `.` and `..` from a folder, which ends with a slash. */
function pathFrom(folder: string, relative: string): string {
  const kept: string[] = []
  let end = folder.length
  const names = relative.split('/')
  for (const name of names) {
    if (name !== '.' && name !== '..') kept.push(name)
    else if (name === '..' && kept.pop() === undefined && end > 1) {
      end = folder.lastIndexOf('/', end - 2) + 1
    }
  }
  if (names.at(-1) === '.' || names.at(-1) === '..') kept.push('')
  return folder.slice(0, end) + kept.join('/')
}

/** Returns the names in a fragment such as `/$defs/a~1b` (RFC 6901), or undefined if a `%` escape is malformed. */
export function namesInPointer(fragment: string): readonly string[] | undefined {
  try {
    return decodeURIComponent(fragment)
      .split('/')
      .slice(1)
      .map((name) => name.replaceAll('~1', '/').replaceAll('~0', '~'))
  } catch (thrown) {
    if (!(thrown instanceof URIError)) throw thrown
    return undefined
  }
}
