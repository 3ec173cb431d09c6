# Names the folder in which all checkouts of a user share their tools and compiled dependencies.
# It is safe to delete while nothing is running.

cache=${XDG_CACHE_HOME:-$HOME/.cache}/frontdesk
