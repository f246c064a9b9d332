CHANNEL_LAYERS = {
    "default": {"BACKEND": "plasmid.channels.ChannelLayer", "CONFIG": {"cluster": "chat"}},
}
