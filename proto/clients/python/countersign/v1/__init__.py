"""The protobuf messages of the API, made by proto/clients/generate.sh."""
