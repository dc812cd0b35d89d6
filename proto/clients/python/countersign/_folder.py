"""The public files of a cluster folder."""
import json
import ssl
from dataclasses import dataclass
from pathlib import Path

from ._errors import CountersignError


@dataclass(frozen=True)
class Folder:
    directory: Path
    cluster_id: str
    #: Node ids by address.
    nodes: dict[str, str]
    restores: frozenset[str]
    ca: bytes

    @classmethod
    def read(cls, directory: Path) -> 'Folder':
        try:
            cluster, ca = json.loads((directory / 'cluster.json').read_bytes()), (directory / 'ca.pem').read_bytes()
            nodes = {node['client']: node.get('id', '') for node in cluster['nodes']}
            restores = frozenset(cluster.get('restores', ()))
            if not nodes or not all(isinstance(each, str) for each in (*nodes, *nodes.values(), *restores)):
                raise ValueError('`nodes` or `restores` is malformed')
            return cls(directory.absolute(), cluster['clusterId'], nodes, restores, ca)
        except (OSError, ValueError, KeyError, TypeError) as error:
            raise CountersignError('INPUT_INVALID', f'{directory} needs the cluster.json and ca.pem of a cluster: {error}') from None

    def reread(self) -> 'Folder':
        """Ignores files that are half written, or that would lead to another cluster or to a drill."""
        try:
            now = Folder.read(self.directory)
            if now.ca != self.ca:
                ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_verify_locations(cadata=now.ca.decode('ascii', 'ignore'))
        except (CountersignError, ssl.SSLError, ValueError):
            return self
        is_drill = any(name.startswith('drill:') for name in now.restores - self.restores)
        return self if is_drill or now.cluster_id != self.cluster_id else now
