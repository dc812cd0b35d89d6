import { deploymentsPrefix, isSystemPath } from '../../../core/approval/index.js'
import { linkTo } from '../../routes.js'

export const takesFiles = (folder: string): boolean =>
  folder.endsWith('/') && !isSystemPath(`${folder}name`) && !folder.startsWith(deploymentsPrefix)

export function PasteLink({ folder }: { readonly folder: string }) {
  if (!takesFiles(folder)) return null
  return (
    <a class="button" href={linkTo(['paste'], { prefix: folder })}>
      Paste a file
    </a>
  )
}
