"""The messages and the values of the enums in proto/catamaran/v1, for `Admin.call`."""

from catamaran._proto import *  # noqa: F403
